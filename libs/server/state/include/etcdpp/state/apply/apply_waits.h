#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Those who wait until a certain entry has been applied. Threads: the apply loop.
class ApplyWaits {
 public:
  using Then = std::move_only_function<void(base::Result<>)>;

  /// `then` runs when the entry at `index` has been applied; at once if `applied` is that far already.
  void add(std::uint64_t applied, std::uint64_t index, base::Instant deadline, Then then);
  /// Ends the waits for the entries up to `applied`, in the order of the log.
  void notice_applied(std::uint64_t applied);
  /// Ends the waits whose deadline has passed, with kTimeoutWaitingForApply.
  void end_late(base::Instant now);
  bool empty() const { return by_index_.empty(); }

 private:
  struct Wait {
    base::Instant deadline;
    Then then;
  };
  std::multimap<std::uint64_t, Wait> by_index_;
};

}  // namespace etcdpp::server
