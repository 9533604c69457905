#include "flood_limits.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace etcdpp::net {
namespace {

/// As in grpc-go, a client without open streams may send one ping in this time, even if it may not ping then.
constexpr base::Duration kPingWithoutStreams = std::chrono::hours(2);
constexpr unsigned kMaxPingStrikes = 2;
/// The limit of open calls bounds how many can wait this long. So the cost of a cancellation falls with the age of its
/// call, from one to the least cost at this age.
constexpr std::chrono::duration<double> kSettledCall = std::chrono::milliseconds(500);
constexpr double kMinCancellationCost = 0.1;
/// A slowed connection is read in portions this far apart. A healthy cluster answers the calls of one portion before
/// their cancellations are read with a later one, so the backlog of an outage disappears quickly.
constexpr base::Duration kBetweenSlowReads = std::chrono::milliseconds(10);
/// For some frames, nghttp2 looks at every open stream. Looking at this many streams costs as much as another frame.
constexpr double kStreamsPerToken = 256;
constexpr std::size_t kSettingBytes = 6;
#ifdef ETCDPP_NGHTTP2_EXTPRI
constexpr bool kHasPriorityTree = false;
#else
constexpr bool kHasPriorityTree = true;
#endif

}  // namespace

FloodLimits::FloodLimits(const Limits& limits, bool keepalive_rules)
    : limits_(limits),
      keepalive_rules_(keepalive_rules),
      useless_streams_(limits.reset_burst, limits.resets_per_second),
      control_(limits.control_burst, limits.control_per_second) {}

double FloodLimits::cost_of_frame(std::uint8_t type, std::uint8_t flags, std::size_t length,
                                  std::uint32_t open_streams) const {
  const double streams = open_streams / kStreamsPerToken;
  switch (type) {
    case NGHTTP2_DATA:
      return length != 0 || (flags & NGHTTP2_FLAG_END_STREAM) != 0 ? 0 : 1;
    case NGHTTP2_HEADERS:
      return kHasPriorityTree && (flags & NGHTTP2_FLAG_PRIORITY) != 0 && streams >= 1 ? streams : 0;
    case NGHTTP2_WINDOW_UPDATE:
    case NGHTTP2_RST_STREAM:
    case NGHTTP2_GOAWAY:
    case NGHTTP2_CONTINUATION:
      return 0;
    case NGHTTP2_PING:
      // grpc-go measures the bandwidth with a PING for the data that it receives. On a fast network, these are
      // thousands per second. Go's HTTP client sends one with each cancellation.
      return (flags & NGHTTP2_FLAG_ACK) == 0 && (sent_since_ping_ || cancelled_since_ping_) ? 0 : 1;
    case NGHTTP2_SETTINGS: {
      // Each new INITIAL_WINDOW_SIZE changes the window of every stream, and a frame may contain many of them.
      const std::size_t settings = length / kSettingBytes;
      return 1 + (static_cast<double>(settings) * streams);
    }
    case NGHTTP2_PRIORITY:
      return 1 + streams;
    default:
      return 1;
  }
}

bool FloodLimits::allow_useless_stream(base::Instant now) {
  if (std::exchange(asked_since_useless_, false)) useless_streams_ = {limits_.reset_burst, limits_.resets_per_second};
  return useless_streams_.take(now);
}

void FloodLimits::count_cancellation(base::Instant now, std::optional<base::Duration> unanswered_for) {
  const auto time_for = [this](double cancellations) {
    const std::chrono::duration<double> time(cancellations / std::max(limits_.cancels_per_second, 1U));
    return std::chrono::duration_cast<base::Duration>(time);
  };
  const double cost = std::max(kMinCancellationCost, unanswered_for ? 1 - (*unanswered_for / kSettledCall) : 0);
  cancellations_paid_at_ = std::max(cancellations_paid_at_, now - time_for(limits_.cancel_burst)) + time_for(cost);
  cancelled_since_ping_ = true;
}

base::Instant FloodLimits::resume_at() const {
  return cancellations_paid_at_ + kBetweenSlowReads;
}

bool FloodLimits::allow_ping(base::Instant now, std::uint32_t open_streams) {
  const base::Instant last = std::exchange(last_ping_, now);
  cancelled_since_ping_ = false;
  if (std::exchange(sent_since_ping_, false) || !keepalive_rules_) {
    ping_strikes_ = 0;
    return true;
  }
  if (last == base::Instant()) return true;
  const base::Duration apart =
      open_streams == 0 && !limits_.keepalive_without_stream ? kPingWithoutStreams : limits_.keepalive_min_time;
  return now - last >= apart || ++ping_strikes_ <= kMaxPingStrikes;
}

}  // namespace etcdpp::net
