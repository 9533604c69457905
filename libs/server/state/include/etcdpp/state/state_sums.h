#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

#include <etcdpp/base/guarded.h>

namespace etcdpp::server {

/// The state sums of this member at some indexes of the log (backend::WriteBuffer::state_sum), for the comparison with
/// other members. All members keep them at the same indexes.
///
/// Only differences can be compared: between two indexes, all members add the same, whatever they did before. So
/// compactions, snapshots and takeovers do not matter. A member that differs from a majority has diverged.
///
/// Threads: apply calls note(); any thread may call the others. Limit: the newest kKept sums.
class StateSums {
 public:
  static constexpr std::uint64_t kInterval = 16;
  static constexpr std::size_t kKept = 256;
  struct Sum {
    std::uint64_t index = 0;
    std::uint64_t sum = 0;
  };
  /// What a member tells others. Sums of different epochs have different beginnings.
  struct Told {
    std::uint64_t epoch = 0;
    std::vector<Sum> sums{};
  };

  void note(std::uint64_t index, std::uint64_t sum) {
    if (index % kInterval != 0) return;
    const std::lock_guard lock(mutex_);
    sums_[index / kInterval % kKept] = {index, sum};
  }
  /// The state was opened or replaced, so its sums have another beginning. `epoch` is a number that this member has never used.
  void begin(std::uint64_t epoch) {
    const std::lock_guard lock(mutex_);
    epoch_ = epoch;
    sums_.fill({});
  }
  Told told() const {
    const std::lock_guard lock(mutex_);
    Told told{epoch_, {}};
    for (const Sum& sum : sums_)
      if (sum.index != 0) told.sums.push_back(sum);
    return told;
  }
  std::optional<std::uint64_t> at(std::uint64_t index) const {
    const std::lock_guard lock(mutex_);
    const Sum& kept = sums_[index / kInterval % kKept];
    return kept.index == index && index != 0 ? std::optional(kept.sum) : std::nullopt;
  }

 private:
  mutable std::mutex mutex_;
  std::uint64_t epoch_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::array<Sum, kKept> sums_ ETCDPP_GUARDED_BY(mutex_){};
};

}  // namespace etcdpp::server
