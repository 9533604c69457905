#include <etcdpp/api/maintenance/health_service.h>

#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/api/call/service.h>

#include <healthpb/health.pb.h>

namespace etcdpp::server {

namespace {

using grpc::health::v1::HealthCheckResponse;

constexpr std::string_view kNoRoom = "the disk is full, or the data files were deleted";

HealthCheckResponse::ServingStatus health_of(bool serving) {
  return serving ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING;
}

std::string encoded(HealthCheckResponse::ServingStatus status) {
  HealthCheckResponse response;
  response.set_status(status);
  return response.SerializeAsString();
}

}  // namespace

/// A Watch call. Only the thread of the call uses its contents.
class HealthService::Stream {
 public:
  Stream(net::GrpcCall& call, const HealthService& service, bool known)
      : home(call.executor()), call_(call.ref()), service_(service), known_(known) {}

  /// Sends the current status if the client does not have it yet. While the client is still reading the last message,
  /// this waits.
  void say() {
    if (!call_ || call_->done() || call_->pending_send_bytes() != 0) return;
    const auto now = known_ ? health_of(service_.serving_) : HealthCheckResponse::SERVICE_UNKNOWN;
    if (said_ == now) return;
    said_ = now;
    call_->send_message(encoded(now));
  }
  void end() { call_.reset(); }

  net::Executor& home;

 private:
  net::CallRef call_;
  const HealthService& service_;
  const bool known_;
  std::optional<HealthCheckResponse::ServingStatus> said_;
};

HealthService::~HealthService() = default;

void HealthService::add_methods(Gate& gate) {
  gate.serve("/grpc.health.v1.Health/Check", [this](net::CallRef call, const Caller&, std::string_view message) { check(*call, message); });
  gate.serve("/grpc.health.v1.Health/List", [this](net::CallRef call, const Caller&, std::string_view) { list(*call); });
  gate.serve("/grpc.health.v1.Health/Watch", [this](net::CallRef call, const Caller&, std::string_view message) { watch(*call, message); });
}

void HealthService::check(net::GrpcCall& call, std::string_view message) {
  grpc::health::v1::HealthCheckRequest request;
  if (!parse_request(request, message, call)) return;
  if (!request.service().empty()) return call.finish(net::StatusCode::kNotFound, "unknown service");
  call.reply(encoded(health_of(serving_)));
}

void HealthService::list(net::GrpcCall& call) {
  grpc::health::v1::HealthListResponse response;
  (*response.mutable_statuses())[""].set_status(health_of(serving_));
  call.reply(response.SerializeAsString());
}

void HealthService::watch(net::GrpcCall& call, std::string_view message) {
  grpc::health::v1::HealthCheckRequest request;
  if (!parse_request(request, message, call)) return;
  const auto stream = std::make_shared<Stream>(call, *this, request.service().empty());
  {
    std::lock_guard lock(mutex_);
    streams_.insert(stream);
  }
  call.set_on_writable(0, [stream] { stream->say(); });
  call.set_on_cancelled([this, stream](net::CancelReason) {
    stream->end();
    std::lock_guard lock(mutex_);
    streams_.erase(stream);
  });
  stream->say();
}

void HealthService::give_up(std::string_view reason) {
  {
    std::lock_guard lock(mutex_);
    given_up_ = true;
  }
  set_serving(false, reason);
}

void HealthService::set_serving(bool serving, std::string_view reason) {
  {
    std::lock_guard lock(mutex_);
    if (serving && given_up_) return;
    wants_to_serve_ = serving;
  }
  announce(serving ? kNoRoom : reason);
}

void HealthService::set_room(bool ready) {
  {
    std::lock_guard lock(mutex_);
    if (std::exchange(has_room_, ready) == ready) return;
  }
  announce(kNoRoom);
}

void HealthService::announce(std::string_view reason) {
  std::vector<std::shared_ptr<Stream>> streams;
  bool serving = false;
  {
    std::lock_guard lock(mutex_);
    serving_ = serving = wants_to_serve_ && has_room_;
    streams.assign(streams_.begin(), streams_.end());
  }
  if (serving)
    logger_.info("grpc service status changed", {{"service", ""}, {"status", "SERVING"}});
  else
    logger_.warn("grpc service status changed", {{"service", ""}, {"status", "NOT_SERVING"}, {"reason", reason}});
  for (auto& stream : streams) {
    net::Executor& home = stream->home;
    home.post([stream = std::move(stream)] { stream->say(); });
  }
}

}  // namespace etcdpp::server
