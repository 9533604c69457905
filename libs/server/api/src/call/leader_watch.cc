#include "leader_watch.h"

#include <utility>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

constexpr int kLooks = 3;

class LeaderLooks final : public net::Timer {
 public:
  LeaderLooks(net::GrpcCall& call, const MemberState& member, base::Duration interval, std::move_only_function<void()> on_ended)
      : call_(call), member_(member), interval_(interval), on_ended_(std::move(on_ended)) {
    look_again();
  }

 private:
  void look_again() { call_.arm(*this, call_.executor().now() + interval_); }
  void on_timer() override {
    looks_without_ = member_.expects_leader(call_.executor().now()) ? 0 : looks_without_ + 1;
    if (looks_without_ < kLooks) return look_again();
    auto on_ended = std::move(on_ended_);
    call_.abort(status_of(base::Error(Errc::kNoLeader)));  // may destroy this object
    on_ended();
  }

  net::GrpcCall& call_;
  const MemberState& member_;
  const base::Duration interval_;
  std::move_only_function<void()> on_ended_;
  int looks_without_ = 0;
};

class StreamWithLeader final : public net::GrpcStream {
 public:
  StreamWithLeader(std::unique_ptr<net::Timer> looks, std::unique_ptr<net::GrpcStream> stream) : looks_(std::move(looks)), stream_(std::move(stream)) {}

  void on_message(std::string_view message) override { stream_->on_message(message); }
  void on_half_close() override { stream_->on_half_close(); }
  void on_cancelled(net::CancelReason reason) override { stream_->on_cancelled(reason); }

 private:
  const std::unique_ptr<net::Timer> looks_;
  const std::unique_ptr<net::GrpcStream> stream_;
};

}  // namespace

std::unique_ptr<net::GrpcStream> end_without_leader(net::GrpcCall& call, const MemberState& member, base::Duration election_timeout,
                                                    std::unique_ptr<net::GrpcStream> stream) {
  auto looks = watch_leader(call, member, election_timeout, [] {});
  if (!looks) return stream;
  return std::make_unique<StreamWithLeader>(std::move(looks), std::move(stream));
}

std::unique_ptr<net::Timer> watch_leader(net::GrpcCall& call, const MemberState& member, base::Duration election_timeout,
                                         std::move_only_function<void()> on_ended) {
  if (call.metadata("hasleader") != "true") return nullptr;
  return std::make_unique<LeaderLooks>(call, member, election_timeout, std::move(on_ended));
}

}  // namespace etcdpp::server
