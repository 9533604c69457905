#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <etcdpp/base/clock.h>

#include <etcdpp/member/loops/fair_queue.h>

namespace etcdpp::server {

/// The sizes that bound admission control. Only tests and the simulator change them.
struct AdmissionLimits {
  std::uint64_t min_window_bytes = 2U << 20;  ///< Halved if the members are close to each other.
  std::uint64_t max_window_bytes = 16U << 20;
  /// Room beside the window for writes of up to an eighth of this size, from connections that have nothing queued.
  std::uint64_t reserve_bytes = 256U << 10;
  std::uint64_t max_queued_bytes = 256U << 20;
};

/// Decides when the write of a client may enter raft (see docs/operations/overload.md).
///
/// Inside raft, a write can be neither overtaken nor cancelled. So only a small window of writes is let in, and the
/// others wait here, where connections take turns. The window is the cost that was applied in the last quarter of an
/// election timeout, so it follows the slowest of disk, network and apply. If the members are close to each other,
/// half of that keeps them busy, so the window is halved. A write of any size enters while any room is left.
///
/// Threads: one at a time; the class is pure. WriteQueue owns it, and keeps the writes themselves.
class Admission {
 public:
  /// A write costs its size plus this.
  static constexpr std::uint64_t kOverheadBytes = 512;

  /// Identifies a queued write.
  using Ticket = std::uint64_t;
  /// The room that an admitted write takes. Pass it to release() exactly once.
  struct Permit {
    std::uint64_t cost = 0;
    base::Instant admitted_at{};
    bool from_reserve = false;
  };
  enum class Verdict {
    kAdmit,
    kTooLate,  ///< It could not be applied before its deadline, and would only delay the others.
    kRefuse,   ///< The queue is full, and this is the newest write of the connection with the most.
  };
  /// A write has left the queue.
  struct Decision {
    Ticket ticket = 0;
    Verdict verdict = Verdict::kAdmit;
    Permit permit{};  ///< Only with kAdmit.
  };

  Admission(const AdmissionLimits& limits, base::Duration election_timeout);

  /// The result is empty if the write has to wait. Then call enqueue().
  std::optional<Permit> try_admit(std::uint64_t connection, std::size_t bytes, base::Instant now);
  Ticket enqueue(std::uint64_t connection, std::size_t bytes, base::Instant deadline, base::Instant now);
  /// Removes a queued write that is no longer wanted.
  void withdraw(Ticket ticket) { queue_.erase(ticket); }
  /// An admitted write has been applied, or has failed.
  void release(const Permit& permit, bool applied, base::Instant now);
  /// After enqueue() and release(), call this until the result is empty.
  std::optional<Decision> next(base::Instant now);

  std::uint64_t window_bytes(base::Instant now);
  /// The cost of all permits that have not been released.
  std::uint64_t in_flight_bytes() const { return window_used_ + reserve_used_; }
  std::uint64_t queued_bytes() const { return queue_.cost(); }

 private:
  static constexpr std::size_t kSlots = 8;

  struct Waiting {
    std::uint64_t cost = 0;
    base::Instant arrived{};
    base::Instant deadline{};
  };

  bool is_too_late(const Waiting& write, base::Instant now);
  /// Forgets what was applied before the last kSlots slots.
  void advance_to(base::Instant now);

  const AdmissionLimits limits_;
  const base::Duration election_timeout_;
  const base::Duration slot_length_;
  FairQueue<Waiting> queue_;
  std::uint64_t window_used_ = 0;
  std::uint64_t reserve_used_ = 0;
  base::Duration latency_{};         // from admission to release; it rises at once and falls slowly
  base::Duration unloaded_latency_;  // the same without queueing; it falls at once and rises slowly

  // A ring with the cost that was applied in each slot of time.
  std::array<std::uint64_t, kSlots> applied_{};
  std::uint64_t applied_sum_ = 0;
  std::size_t slot_ = 0;
  base::Instant slot_ends_{};
};

}  // namespace etcdpp::server
