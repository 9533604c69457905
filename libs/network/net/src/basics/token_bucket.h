#pragma once

#include <algorithm>
#include <cstdint>

#include <etcdpp/base/clock.h>

namespace etcdpp::net {

/// Allows `burst` events at once, and `per_second` in the long run. Pure: the time is an argument.
class TokenBucket {
 public:
  TokenBucket(std::uint32_t burst, std::uint32_t per_second) : burst_(burst), per_second_(per_second), tokens_(burst) {}

  /// Takes `cost` tokens. Returns false if there are not enough at `now`.
  bool take(base::Instant now, double cost = 1) {
    if (tokens_ < cost) {
      const double seconds = std::chrono::duration<double>(now - refilled_).count();
      tokens_ = std::min(burst_, tokens_ + seconds * per_second_);
      refilled_ = now;
      if (tokens_ < cost) return false;
    } else if (tokens_ == burst_) {
      refilled_ = now;
    }
    tokens_ -= cost;
    return true;
  }

 private:
  double burst_;
  double per_second_;
  double tokens_;
  base::Instant refilled_{};
};

}  // namespace etcdpp::net
