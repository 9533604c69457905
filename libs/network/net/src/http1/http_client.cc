#include <etcdpp/net/http_client.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "basics/ascii.h"
#include "client_connection.h"
#include "dial/dial.h"
#include "dial/outgoing_handshake.h"
#include "proxy_tunnel.h"
#include "server_url.h"
#include "tls/tls_state.h"

namespace etcdpp::net {

struct HttpClient::State {
  IoThread& io;
  std::shared_ptr<Tls> tls;  // may be null
  ClientPool pool{};
  std::string source_address{};
};

namespace {

/// As in etcd.
constexpr base::Duration kLongestHandshake = std::chrono::seconds(10);

/// Whether the parts of the head cannot be taken for more lines than they are.
bool is_valid(const OutgoingRequest& request) {
  return is_token(request.method) && request.target.starts_with('/') && !request.target.contains(' ') && is_field_value(request.target) &&
         std::ranges::all_of(request.headers, [](const auto& header) { return is_token(header.first) && is_field_value(header.second); });
}

}  // namespace

/// The request looks for a connection, and gets the events of that connection before its handler does.
class HttpClient::Call final : public HttpClientCall, private HttpClientHandler, private Timer {
 public:
  Call(State& state, const std::string& url, OutgoingRequest request, HttpClientHandler& handler)
      : state_(state), handler_(handler), timeouts_(request.timeouts), is_head_(request.method == "HEAD"), streamed_(request.streamed), repeated_(request.once) {
    const char* wrong = ServerUrl::parse(url, state_.tls != nullptr, server_);
    if (wrong == nullptr && !is_valid(request)) wrong = "the request has a malformed method, target or header";
    if (wrong != nullptr) {
      failure_ = url + ": " + wrong;
      state_.io.arm(*this, state_.io.now());
      return;
    }
    if (server_.secure && server_.socket_path.empty()) proxy_ = request.proxy;
    write_head(request);
    if (!request.body.empty()) body_.emplace_back(base::SharedBytes(request.body));
    std::ranges::move(request.shared, std::back_inserter(body_));
    if (streamed_) waiting_.append(head_);
    // etcd closes idle connections of its peer port after 5 s, which only a request that may be repeated survives.
    const base::Instant used_since = repeated_ && server_.secure ? state_.io.now() - kIdleTime : base::Instant::min();
    ClientConnection* const kept = streamed_ ? nullptr : state_.pool.take(pool_address(), used_since);
    if (kept != nullptr) {
      use(*kept);
    } else {
      dial();
    }
  }

  ~Call() override {
    if (dial_ != nullptr) dial_->give_up();
    if (tunnel_ != nullptr) tunnel_->give_up();
    if (handshake_ != nullptr) handshake_->give_up();
    if (connection_ != nullptr) connection_->close();
  }

  void write(std::string_view bytes) override {
    if (!bytes.empty()) write_chunk(bytes);
  }
  void write(SharedPiece piece) override {
    if (piece.size() > 0) write_chunk(std::move(piece));
  }
  void end() override {
    if (!streamed_ || std::exchange(ended_, true)) return;
    if (connection_ != nullptr) {
      connection_->end();
    } else {
      waiting_.append(kLastChunk);
    }
  }
  std::size_t pending_bytes() const override { return connection_ != nullptr ? connection_->pending_bytes() : waiting_.size(); }
  void pause_reading(bool paused) override {
    paused_ = paused;
    if (connection_ != nullptr) connection_->pause_reading(paused);
  }
  ConnectFault fault() const override { return fault_; }

 private:
  /// One address may serve both schemes.
  std::string pool_address() const {
    if (proxy_) return "tunnel " + proxy_->host + " " + std::to_string(proxy_->port) + " " + server_.address;
    return server_.secure ? "tls " + server_.address : server_.address;
  }

  void write_head(const OutgoingRequest& request) {
    head_ = request.method + " " + request.target + " HTTP/1.1\r\n";
    if (std::ranges::none_of(request.headers, [](const auto& header) { return equal_ignoring_case(header.first, "host"); }))
      head_.append("Host: " + server_.authority() + "\r\n");
    for (const auto& [name, value] : request.headers) head_.append(name).append(": ").append(value).append("\r\n");
    std::size_t length = request.body.size();
    for (const SharedPiece& piece : request.shared) length += piece.size();
    if (streamed_) {
      head_.append("Transfer-Encoding: chunked\r\n");
    } else if (length > 0 || (request.method != "GET" && !is_head_)) {
      head_.append("Content-Length: " + std::to_string(length) + "\r\n");
    }
    head_.append("\r\n");
  }

  void dial() {
    const auto done = [this](std::unique_ptr<ByteStream> stream, const std::string& why) {
      const ConnectFault fault = std::exchange(dial_, nullptr)->fault();
      if (!stream) return fail(fault, why);
      if (proxy_) return open_tunnel(std::move(stream));
      if (server_.secure) return shake_hands(std::move(stream));
      use(*new ClientConnection(state_.io, state_.pool, pool_address(), std::move(stream), kIdleTime));
    };
    const std::string& host = proxy_ ? proxy_->host : server_.host;
    const std::uint16_t port = proxy_ ? proxy_->port : server_.port;
    dial_ = server_.socket_path.empty() ? &Dial::start(state_.io, host, port, timeouts_.connect, done, state_.source_address)
                                        : &Dial::start(state_.io, server_.socket_path, timeouts_.connect, done);
  }

  void open_tunnel(std::unique_ptr<ByteStream> socket) {
    const auto done = [this](std::unique_ptr<ByteStream> stream, const std::string& why) {
      tunnel_ = nullptr;
      if (!stream) return fail(ConnectFault::kOther, why);
      shake_hands(std::move(stream));
    };
    tunnel_ = &ProxyTunnel::start(state_.io, std::move(socket), *proxy_, server_.address, done);
  }

  void shake_hands(std::unique_ptr<ByteStream> socket) {
    const auto done = [this](std::unique_ptr<ByteStream> stream, const std::string& why) {
      const ConnectFault fault = std::exchange(handshake_, nullptr)->fault();
      if (!stream) return fail(fault, std::string(kTlsFailed) + why);
      use(*new ClientConnection(state_.io, state_.pool, pool_address(), std::move(stream), kIdleTimeWithTls));
    };
    const base::Duration timeout = timeouts_.read > base::Duration::zero() ? std::min(timeouts_.read, kLongestHandshake) : kLongestHandshake;
    handshake_ = &OutgoingHandshake::start(state_.io, state_.tls, std::move(socket), server_.host, timeout, done);
  }

  void use(ClientConnection& connection) {
    connection_ = &connection;
    SendQueue out = std::exchange(waiting_, {});
    if (!streamed_) {
      // The body is kept until the response begins.
      out.append(head_);
      for (const SharedPiece& piece : body_) out.append(piece);
    }
    connection.send(std::move(out), !streamed_ || ended_, is_head_, timeouts_, *this);
    connection.pause_reading(paused_);
  }

  template <typename Bytes>
  void write_chunk(Bytes bytes) {
    if (!streamed_ || ended_) return;
    if (connection_ != nullptr) {
      connection_->write(std::move(bytes));
    } else {
      append_chunk(waiting_, std::move(bytes));
    }
  }

  /// The last function of this object that runs.
  void fail(ConnectFault fault, const std::string& why) {
    fault_ = fault;
    ended_ = true;
    if (why.starts_with(kTlsFailed)) state_.tls->state().report_failed_dial(server_.address, why.substr(kTlsFailed.size()), state_.io.now());
    handler_.on_failed(why);
  }

  void on_timer() override { fail(ConnectFault::kOther, std::string(failure_)); }
  void on_head(unsigned status, const HttpHeaders& headers) override {
    body_.clear();
    handler_.on_head(status, headers);
  }
  void on_body(std::string_view bytes) override { handler_.on_body(bytes); }
  void on_writable() override { handler_.on_writable(); }
  void on_end() override {
    connection_ = nullptr;
    ended_ = true;
    handler_.on_end();
  }
  void on_failed(const std::string& why) override {
    const bool repeat = connection_->met_close() && !std::exchange(repeated_, true);
    const ConnectFault fault = std::exchange(connection_, nullptr)->fault();
    if (repeat) return dial();
    fail(fault, why);
  }

  State& state_;
  HttpClientHandler& handler_;
  const ClientTimeouts timeouts_;
  const bool is_head_;
  const bool streamed_;
  ServerUrl server_;
  std::optional<HttpsProxy> proxy_;
  std::string head_;
  std::vector<SharedPiece> body_;
  SendQueue waiting_;               // what is streamed before there is a connection
  std::string failure_;             // what is wrong with the arguments
  ConnectFault fault_ = ConnectFault::kOther;
  Dial* dial_ = nullptr;
  ProxyTunnel* tunnel_ = nullptr;
  OutgoingHandshake* handshake_ = nullptr;
  ClientConnection* connection_ = nullptr;
  bool paused_ = false;
  bool ended_ = false;              // nothing more can be streamed
  bool repeated_;                   // the request may not be sent again
};

HttpClient::HttpClient(IoThread& thread) : HttpClient(thread, nullptr) {}
HttpClient::HttpClient(IoThread& thread, std::shared_ptr<Tls> tls) : state_(std::make_unique<State>(thread, std::move(tls))) {}
HttpClient::~HttpClient() = default;

void HttpClient::keep_idle(std::size_t most) { state_->pool.most_idle = most; }
void HttpClient::connect_from(std::string source_address) { state_->source_address = std::move(source_address); }

std::unique_ptr<HttpClientCall> HttpClient::send(const std::string& url, OutgoingRequest request, HttpClientHandler& handler) {
  return std::make_unique<Call>(*state_, url, std::move(request), handler);
}

}  // namespace etcdpp::net
