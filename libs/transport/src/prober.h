#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include <etcdpp/net/http_client.h>
#include <etcdpp/net/timer_wheel.h>

#include "peer_link.h"

namespace etcdpp::transport {

/// Asks a peer every few seconds whether it is there. This measures the round trip time, and finds clocks that differ. The round
/// trip time (PeerNumbers::round_trip) is the shortest of the last three, because a new connection or a busy peer lengthens a probe.
class Prober final : private net::HttpClientHandler, private net::Timer {
 public:
  explicit Prober(PeerLink& link);

  /// A stream with the peer has begun. If the round trip time is not known yet, it is measured now.
  void connected();

 private:
  void on_timer() override;
  void on_head(unsigned status, const net::HttpHeaders&) override { status_ = status; }
  void on_body(std::string_view bytes) override { text_.append(bytes.substr(0, 256 - text_.size())); }
  void on_end() override;
  void on_failed(const std::string& why) override;
  void compare_clocks(std::optional<std::chrono::milliseconds> difference);
  void next();

  PeerLink& link_;
  std::unique_ptr<net::HttpClientCall> call_;
  base::Instant asked_at_{};
  std::deque<base::Duration> latest_;  // round trip times
  unsigned status_ = 0;
  std::string text_;
  bool healthy_ = true;
  bool clocks_agree_ = true;
};

/// The answer of GET /raft/probing, {"OK":true,"Now":"2026-01-31T12:00:00.123Z"}, and the time in it.
std::string probe_answer(std::int64_t wall_milliseconds);
std::optional<std::int64_t> probed_time(std::string_view answer);
/// The least by which a peer's clock is ahead (positive) or behind. Its answer has shown `theirs`, and has arrived at `ours`.
std::chrono::milliseconds least_clock_difference(std::int64_t theirs, std::int64_t ours, base::Duration round_trip);

}  // namespace etcdpp::transport
