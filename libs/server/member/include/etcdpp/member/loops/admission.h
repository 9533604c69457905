#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include <etcdpp/base/clock.h>

#include <etcdpp/member/loops/admission_window.h>
#include <etcdpp/member/loops/fair_queue.h>

namespace etcdpp::server {

/// The sizes that bound admission control. Only tests and the simulator change them.
struct AdmissionLimits {
  /// A follower's transport holds 64 MiB of forwarded writes.
  std::uint64_t max_window_bytes = 48U << 20;
  /// Room beside the window for writes of up to an eighth of this size, from connections that have nothing queued.
  std::uint64_t reserve_bytes = 256U << 10;
  std::uint64_t max_queued_bytes = 256U << 20;
};

/// Decides when the write of a client may enter raft (see docs/operations/overload.md).
///
/// Inside raft, a write can be neither overtaken nor cancelled. So only a window of writes is let in (AdmissionWindow),
/// and the others wait here. A write of any size enters while any room is left. Two thirds of the room go to the oldest
/// writes, so nobody waits much longer than in arrival order. The rest goes to the connections in turn, so a quiet one
/// hardly waits at all. The writes of one connection keep their order.
///
/// Threads: one at a time; the class is pure. WriteQueue owns it, and keeps the writes themselves.
class Admission {
 public:
  /// A write costs its size plus this.
  static constexpr std::uint64_t kOverheadBytes = 512;

  /// Identifies a queued write.
  using Ticket = std::uint64_t;
  struct Write {
    std::uint64_t connection = 0;
    std::size_t bytes = 0;
    base::Instant started_at{};
    base::Instant deadline{};
  };
  /// The room that an admitted write takes. Pass it to release() exactly once. If that takes too long, the write was
  /// probably lost, and its room returns earlier.
  struct Permit {
    std::uint64_t number = 0;
    std::uint64_t cost = 0;
    std::uint64_t ahead = 0;  ///< What the window held before it.
    base::Instant admitted_at{};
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

  /// A permit lasts for at least `min_expiry`. A write with that much time left is never too late.
  Admission(const AdmissionLimits& limits, base::Duration min_expiry) : limits_(limits), min_expiry_(min_expiry) {}

  /// The result is empty if the write has to wait. Then call enqueue().
  std::optional<Permit> try_admit(const Write& write, base::Instant now);
  Ticket enqueue(const Write& write);
  /// Removes a queued write that is no longer wanted.
  void withdraw(Ticket ticket);
  /// An admitted write has been applied, or has failed.
  void release(const Permit& permit, bool applied, base::Instant now);
  /// Returns the room of the permits that have expired.
  void expire(base::Instant now);
  /// After enqueue(), release() and expire(), call this until the result is empty.
  std::optional<Decision> next(base::Instant now);

  std::uint64_t window_bytes(base::Instant now) const;
  /// The cost of all permits that have neither been released nor expired.
  std::uint64_t in_flight_bytes() const { return window_used_ + reserve_used_; }
  std::uint64_t queued_bytes() const { return queue_.cost(); }

 private:
  /// The room of a permit. Its cost is 0 once it has returned.
  struct Room {
    std::uint64_t cost = 0;
    base::Instant taken_at{};
    bool from_reserve = false;
  };

  Permit take_room(std::uint64_t cost, bool from_reserve, base::Instant now);
  void return_room(Room& room);
  bool is_too_late(const Write& write, base::Instant now) const;

  const AdmissionLimits limits_;
  const base::Duration min_expiry_;
  AdmissionWindow window_;
  base::Duration latency_{};  // from admission to release; it rises at once and falls slowly

  FairQueue<Write> queue_;
  std::map<std::pair<base::Instant, Ticket>, std::uint64_t> connections_by_age_;  // one for each queued write
  std::int64_t owed_to_oldest_ = 0;                                               // in bytes

  std::deque<Room> rooms_;  // from the oldest permit that still has its room on
  std::uint64_t first_room_number_ = 0;
  std::uint64_t window_used_ = 0;
  std::uint64_t reserve_used_ = 0;
};

}  // namespace etcdpp::server
