#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <unordered_map>
#include <utility>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/usage/report.h>

namespace etcdpp::usage {

/// Remembers which client has last granted or renewed each lease.
///
/// Limit: kMaxLeases. With more, it keeps those whose hashed id is divisible by 2, 4, 8 and so on, and each stands for
/// that many (adaptive sampling). Threads: one owner.
class LeaseHolders {
 public:
  static constexpr std::size_t kMaxLeases = 2048;
  using Exists = std::function<bool(std::int64_t id)>;

  /// Nobody reports the end of a lease. `exists` is asked when the table is full, and for samples().
  explicit LeaseHolders(Exists exists) : exists_(std::move(exists)) {}

  void note(std::int64_t id, const ClientRef& client, base::Instant now);
  std::vector<LeaseSample> samples(base::Instant now);

 private:
  struct Holder {
    ClientRef client;
    base::Instant noted_at;
    std::uint32_t weight;
  };

  bool is_sampled(std::int64_t id) const;
  /// Forgets the leases that have ended, and adapts the sampling to the number of the others.
  void prune(base::Instant now);

  const Exists exists_;
  std::unordered_map<std::int64_t, Holder> holders_;
  std::uint32_t weight_ = 1;  // of new samples; a power of two
  base::Instant pruned_at_{};
};

}  // namespace etcdpp::usage
