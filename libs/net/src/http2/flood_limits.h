#pragma once

#include <cstddef>
#include <cstdint>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/limits.h>

#include "basics/token_bucket.h"

namespace etcdpp::net {

/// Tells the client of one HTTP/2 connection from a flood. It counts the frames that make work for the server and
/// carry no request: control frames, resets and pings. Http2Session ends the connection when a function returns false.
/// Pure: the time is an argument.
class FloodLimits {
 public:
  /// `limits` must outlive this object.
  explicit FloodLimits(const Limits& limits);

  /// The tokens that a frame with this header costs, or 0 if it is not counted. A frame costs more than one token if
  /// nghttp2 must look at every open stream for it.
  double cost_of_frame(std::uint8_t type, std::uint8_t flags, std::size_t length, std::uint32_t open_streams) const;
  bool allow_control(base::Instant now, double cost) { return control_.take(now, cost); }

  /// Whether a client's reset of a call of this age is counted. A flood resets calls as it opens them. An honest client
  /// may end any number of calls that have been running.
  static bool is_early_reset(base::Duration age_of_call);
  bool allow_reset(base::Instant now) { return resets_.take(now); }

  /// Applies gRPC's keep-alive rules to a ping of the client.
  bool allow_ping(base::Instant now, std::uint32_t open_streams);
  /// The server has sent headers or data, so the client's next ping is free.
  void on_answer_sent() { sent_since_ping_ = true; }

 private:
  const Limits& limits_;
  TokenBucket resets_;
  TokenBucket control_;
  base::Instant last_ping_;
  unsigned ping_strikes_ = 0;
  bool sent_since_ping_ = false;
};

}  // namespace etcdpp::net
