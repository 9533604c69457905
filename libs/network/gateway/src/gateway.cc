#include <etcdpp/gateway/gateway.h>

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/assert.h>

#include <etcdserverpb/rpc.pb.h>
#include <v3electionpb/v3election.pb.h>
#include <v3lockpb/v3lock.pb.h>

#include "gateway_call.h"
#include "json_decoder.h"
#include "json_sequence.h"
#include "long_bodies.h"
#include "routes.h"
#include "status_json.h"
#include "websocket.h"

namespace etcdpp::gateway {
namespace {

/// Finds the types of a method in the schema.
MessageTypes types_of(std::string_view method) {
  std::string name(method.substr(1));
  std::ranges::replace(name, '/', '.');
  const auto* found = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(name);
  ETCDPP_ASSERT(found != nullptr, "a method of the gateway is not in the schema");
  return {found->input_type(), found->output_type()};
}

/// The message of a unary request. As in etcd, an empty body is an empty message, and what follows the first value is ignored.
std::expected<std::string, net::Status> read_message(const google::protobuf::Descriptor& type, std::string_view body, std::size_t most) {
  using enum net::StatusCode;
  JsonSequence values(body);
  const auto value = values.next();
  if (!value) return std::unexpected(net::Status{kInvalidArgument, value.error()});
  auto message = *value ? decode_json(type, **value) : std::string();
  if (!message) return std::unexpected(net::Status{kInvalidArgument, message.error()});
  if (message->size() > most) return std::unexpected(too_large(message->size(), most));
  return *std::move(message);
}

/// Begins the call, or answers why it cannot begin.
void go_on(net::HttpExchangePtr exchange, GatewayCall::Parameters parameters, const std::expected<std::string, net::Status>& message) {
  if (!message) return exchange->respond(error_response(message.error()));
  GatewayCall::start(std::move(exchange), std::move(parameters), *message);
}

/// Longer bodies are not read in the I/O thread.
constexpr std::size_t kLongBody = 32u << 10;

/// A timeout that has passed before the call can begin.
constexpr base::Duration kNoTime = std::chrono::microseconds(1);

/// Begins a unary or server-streaming call, whose request is `body`.
void call_with(LongBodies& long_bodies, net::HttpExchangePtr exchange, GatewayCall::Parameters parameters, std::string body) {
  const std::size_t size = body.size();
  if (size <= kLongBody) {
    const auto message = read_message(*parameters.types.request, body, parameters.max_message);
    std::string().swap(body);
    return go_on(std::move(exchange), std::move(parameters), message);
  }
  if (!long_bodies.reserve(size))
    return exchange->respond(error_response({net::StatusCode::kResourceExhausted, "too many long JSON requests wait to be read; try again later"}));
  net::Executor& executor = exchange->executor();
  long_bodies.run(size, [&executor, exchange = std::move(exchange), parameters = std::move(parameters), body = std::move(body)]() mutable {
    auto message = read_message(*parameters.types.request, body, parameters.max_message);
    std::string().swap(body);
    executor.post([exchange = std::move(exchange), parameters = std::move(parameters), message = std::move(message)]() mutable {
      if (!exchange->closed()) go_on(std::move(exchange), std::move(parameters), message);
    });
  });
}

/// Begins the call when the first message of the socket has come. `exchange` is the socket.
void call_over(WebSocket& socket, LongBodies& long_bodies, net::HttpExchangePtr exchange, GatewayCall::Parameters parameters) {
  socket.receive([&socket, &long_bodies, exchange = std::move(exchange), parameters = std::move(parameters)](std::string body) mutable {
    if (parameters.method.kind != net::MethodKind::kBidiStream) {
      socket.ignore_messages();
      return call_with(long_bodies, std::move(exchange), std::move(parameters), std::move(body));
    }
    // A stream reads nothing after a malformed request. If that is the first one, the client would wait for ever.
    const auto first = read_message(*parameters.types.request, body, parameters.max_message);
    if (!first) return exchange->respond({.status = 400, .headers = {}, .body = error_line(first.error()), .shared_body = {}});
    GatewayCall::start_stream(std::move(exchange), std::move(parameters), std::move(body), &socket);
  });
}

}  // namespace

Gateway::Gateway(const net::GrpcServer& server, std::size_t max_message) : long_bodies_(std::make_unique<LongBodies>()), server_(server), max_message_(max_message) {
  // These calls make the linker keep the schemas.
  etcdserverpb::RangeRequest::descriptor();
  v3lockpb::LockRequest::descriptor();
  v3electionpb::LeaderRequest::descriptor();
  for (const Route& route : routes()) {
    types_of(route.method);
    methods_.emplace("/v3" + std::string(route.path), route.method);
  }
}

Gateway::~Gateway() = default;

void Gateway::stop() { long_bodies_->stop(); }

void Gateway::add_to(net::HttpServer& http) const {
  http.handle("/v3/", [this](net::HttpExchangePtr exchange) {
    const std::string path = exchange->request().path;
    answer(std::move(exchange), path);
  });
  http.handle("/v3beta/", [this](net::HttpExchangePtr exchange) {
    const std::string path = "/v3" + exchange->request().path.substr(std::string_view("/v3beta").size());
    answer(std::move(exchange), path);
  });
}

void Gateway::answer(net::HttpExchangePtr exchange, const std::string& path) const {
  using enum net::StatusCode;
  WebSocket* socket = nullptr;
  if (exchange->request().asks_for_websocket()) {
    WebSocket::Pointer accepted = WebSocket::accept(std::move(exchange), max_body(max_message_));
    if (!accepted) return;
    socket = accepted.get();
    exchange = std::move(accepted);
  }
  const auto refuse = [&exchange](const net::Status& status) { exchange->respond(error_response(status)); };
  const auto found = methods_.find(path);
  if (found == methods_.end()) return refuse({kNotFound, "Not Found"});
  if (socket == nullptr && exchange->request().method != "POST") return refuse({kUnimplemented, "Method Not Allowed"});
  const net::GrpcMethod* method = server_.find(found->second);
  if (method == nullptr) return refuse(server_.unknown(found->second));

  auto headers = CallHeaders::read(exchange->request());
  if (!headers) return refuse(headers.error());
  if (headers->timeout() && *headers->timeout() <= kNoTime) return refuse({kDeadlineExceeded, "context deadline exceeded"});
  if (waits_for_others(method->path)) exchange->close_at_end_of_input();
  const bool certified = passes_certificate_ && passes_certificate_(exchange->request());
  if (certified) headers->drop_mark_of_gateway();
  net::HttpRequest request = exchange->take_request();
  GatewayCall::Parameters parameters{
      .server = server_, .method = *method, .types = types_of(method->path), .max_message = max_message_, .headers = *std::move(headers), .peer = std::move(request.peer),
      .tls = std::move(request.tls), .certified = certified, .connection_id = request.connection_id};
  if (socket != nullptr) return call_over(*socket, *long_bodies_, std::move(exchange), std::move(parameters));
  if (method->kind == net::MethodKind::kBidiStream) return GatewayCall::start_stream(std::move(exchange), std::move(parameters), std::move(request.body));
  call_with(*long_bodies_, std::move(exchange), std::move(parameters), std::move(request.body));
}

}  // namespace etcdpp::gateway
