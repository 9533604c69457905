#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/limits.h>

#include "basics/token_bucket.h"

namespace etcdpp::net {

/// Tells the client of one HTTP/2 connection from a flood. It counts what makes work for the server and leads to no
/// answer. Http2Session ends the connection when a function allow_…() returns false. Honest clients cancel calls too,
/// so cancellations only delay the next read. Pure: the time is an argument.
class FloodLimits {
 public:
  /// `limits` must outlive this object. Without `keepalive_rules`, pings count only as control frames.
  FloodLimits(const Limits& limits, bool keepalive_rules);

  /// The tokens that a frame with this header costs, or 0 if it is not counted. A frame costs more than one token if
  /// nghttp2 must look at every open stream for it.
  double cost_of_frame(std::uint8_t type, std::uint8_t flags, std::size_t length, std::uint32_t open_streams) const;
  bool allow_control(base::Instant now, double cost) { return control_.take(now, cost); }

  /// Counts a stream that was malformed, or that the client has reset without asking for anything.
  bool allow_useless_stream(base::Instant now);
  /// The client has sent the data of a request, so the row of useless streams has ended.
  void on_request_data() { asked_since_useless_ = true; }

  /// Counts a stream that ends early. `unanswered_for` is the age of its call, or empty if the call has an answer.
  void count_cancellation(base::Instant now, std::optional<base::Duration> unanswered_for);
  /// Whether the client has cancelled so much that nothing more is to be read before resume_at().
  bool must_wait(base::Instant now) const { return cancellations_paid_at_ > now; }
  base::Instant resume_at() const;

  /// Applies gRPC's keep-alive rules to a ping of the client.
  bool allow_ping(base::Instant now, std::uint32_t open_streams);
  /// The server has sent headers or data, so the client's next ping is free.
  void on_answer_sent() { sent_since_ping_ = true; }

 private:
  const Limits& limits_;
  const bool keepalive_rules_;
  TokenBucket useless_streams_;
  TokenBucket control_;
  base::Instant cancellations_paid_at_ =
      base::Instant::min();  // at the allowed rate; in the past while a burst is left
  base::Instant last_ping_;
  unsigned ping_strikes_ = 0;
  bool sent_since_ping_ = false;
  bool cancelled_since_ping_ = false;
  bool asked_since_useless_ = false;
};

}  // namespace etcdpp::net
