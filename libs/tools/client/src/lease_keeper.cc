#include <etcdpp/client/lease_keeper.h>

#include <algorithm>

#include <etcdpp/client/client.h>
#include <etcdpp/client/errc.h>

namespace etcdpp::client {
namespace {

// How long the first renewal may take, before the lease's own time is known: etcd's client gives it as long.
constexpr std::chrono::seconds kFirstKeepAliveTimeout{5};
constexpr std::chrono::milliseconds kPauseAfterFailure{500};
constexpr std::chrono::milliseconds kLeastAttempt{1000};

}  // namespace

LeaseKeeper::LeaseKeeper(Client& client, std::int64_t lease_id)
    : client_(client),
      lease_id_(lease_id),
      due_(std::chrono::steady_clock::now()),
      expires_(due_ + kFirstKeepAliveTimeout) {}

base::Result<etcdserverpb::LeaseKeepAliveResponse> LeaseKeeper::next() {
  for (;;) {
    if (!wait_until(due_)) return base::Error(Errc::kClosed);
    const auto now = std::chrono::steady_clock::now();
    if (now >= expires_) return base::Error(Errc::kLeaseExpired);

    etcdserverpb::LeaseKeepAliveRequest request;
    request.set_id(lease_id_);
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(expires_ - now);
    // A member that does not answer must leave time for the others.
    const auto most = client_.options().endpoints.size() > 1 ? std::max(left / 2, kLeastAttempt) : left;
    const auto timeout = std::max(std::min(left, most), std::chrono::milliseconds(1));
    auto response = client_.lease_keep_alive_once(request, {.timeout = timeout, .require_leader = true});
    if (response) {
      if (response->ttl() <= 0) return base::Error(Errc::kLeaseExpired);
      const std::chrono::seconds ttl(response->ttl());
      const auto answered = std::chrono::steady_clock::now();
      due_ = answered + std::chrono::milliseconds(ttl) / 3;
      expires_ = answered + ttl;
      sent_at_ = now;
      return response;
    }
    const auto& code = response.error().code;
    if (code != StatusCode::kUnavailable && code != StatusCode::kDeadlineExceeded && code != StatusCode::kInternal)
      return response;
    due_ = now + kPauseAfterFailure;
  }
}

void LeaseKeeper::stop() {
  std::lock_guard lock(mutex_);
  stopped_ = true;
  stopping_.notify_all();
}

bool LeaseKeeper::wait_until(std::chrono::steady_clock::time_point when) {
  std::unique_lock lock(mutex_);
  return !stopping_.wait_until(lock, when, [this]() ETCDPP_WITH_LOCK(mutex_) { return stopped_; });
}

}  // namespace etcdpp::client
