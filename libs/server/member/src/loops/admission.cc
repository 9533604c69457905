#include <etcdpp/member/loops/admission.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::server {

Admission::Admission(const AdmissionLimits& limits, base::Duration election_timeout)
    : limits_(limits),
      election_timeout_(election_timeout),
      slot_length_(election_timeout / 4 / static_cast<int>(kSlots)),
      unloaded_latency_(election_timeout) {}

std::optional<Admission::Permit> Admission::try_admit(std::uint64_t connection, std::size_t bytes, base::Instant now) {
  const std::uint64_t cost = bytes + kOverheadBytes;
  if (queue_.empty() && window_used_ < window_bytes(now)) {
    window_used_ += cost;
    return Permit{.cost = cost, .admitted_at = now};
  }
  // The window empties in batches, one for each fsync. Waiting for the next would double a quiet client's latency.
  if (cost > limits_.reserve_bytes / 8 || reserve_used_ >= limits_.reserve_bytes || queue_.has_items_of(connection))
    return std::nullopt;
  reserve_used_ += cost;
  return Permit{.cost = cost, .admitted_at = now, .from_reserve = true};
}

Admission::Ticket Admission::enqueue(std::uint64_t connection, std::size_t bytes, base::Instant deadline,
                                     base::Instant now) {
  const std::uint64_t cost = bytes + kOverheadBytes;
  return queue_.push(connection, cost, {.cost = cost, .arrived = now, .deadline = deadline});
}

void Admission::release(const Permit& permit, bool applied, base::Instant now) {
  std::uint64_t& used = permit.from_reserve ? reserve_used_ : window_used_;
  ETCDPP_ASSERT(used >= permit.cost, "a permit was released twice");
  used -= permit.cost;
  // A write that has failed only shows that applying it would have taken at least this long.
  if (!permit.from_reserve)
    latency_ = std::max<base::Duration>(now - permit.admitted_at, applied ? latency_ - latency_ / 16 : latency_);
  if (!applied) return;
  // While other writes are open, a higher latency may come from them, and says nothing about the distance.
  const base::Duration max_rise = in_flight_bytes() == 0 && queue_.empty() ? slot_length_ / 4 : base::Duration::zero();
  unloaded_latency_ = std::min<base::Duration>(now - permit.admitted_at, unloaded_latency_ + max_rise);
  advance_to(now);
  applied_[slot_] += permit.cost;
  applied_sum_ += permit.cost;
}

std::optional<Admission::Decision> Admission::next(base::Instant now) {
  if (queue_.empty()) return std::nullopt;
  if (window_used_ < window_bytes(now)) {
    const Ticket ticket = queue_.next();
    if (is_too_late(queue_.at(ticket), now)) {
      withdraw(ticket);
      return Decision{.ticket = ticket, .verdict = Verdict::kTooLate};
    }
    const std::uint64_t cost = queue_.pop()->cost;
    window_used_ += cost;
    return Decision{.ticket = ticket, .verdict = Verdict::kAdmit, .permit = {.cost = cost, .admitted_at = now}};
  }
  if (queue_.cost() <= limits_.max_queued_bytes || queue_.size() == 1) return std::nullopt;
  const Ticket ticket = queue_.newest_of_heaviest();
  withdraw(ticket);
  return Decision{.ticket = ticket, .verdict = Verdict::kRefuse};
}

// In a long queue, the first write is always about to time out. If it were admitted, the cluster would work at full
// speed, and no client would see a success. The latency may stem from an outage that is over, so a write is never
// given up in the first quarter of its time, or with an election timeout left.
bool Admission::is_too_late(const Waiting& write, base::Instant now) {
  // If other writes can fill the window, a safety margin costs no throughput.
  const bool backlog = queue_.cost() - write.cost >= window_bytes(now);
  const base::Duration needed = backlog ? 2 * latency_ : latency_;
  return write.deadline - now <= std::min<base::Duration>({needed, 3 * (now - write.arrived), election_timeout_});
}

std::uint64_t Admission::window_bytes(base::Instant now) {
  advance_to(now);
  // A window that lasts for three round trips can still grow quickly.
  const auto slots = static_cast<std::uint64_t>(
      std::clamp<base::Duration::rep>(3 * unloaded_latency_ / slot_length_ + 1, kSlots / 2, kSlots));
  const std::uint64_t wanted = std::max(applied_sum_, limits_.min_window_bytes) * slots / kSlots;
  return std::clamp<std::uint64_t>(wanted, 1, limits_.max_window_bytes);
}

void Admission::advance_to(base::Instant now) {
  for (std::size_t i = 0; i < kSlots && slot_ends_ <= now; ++i) {
    slot_ = (slot_ + 1) % kSlots;
    applied_sum_ -= std::exchange(applied_[slot_], 0);
    slot_ends_ += slot_length_;
  }
  if (slot_ends_ <= now) slot_ends_ = now + slot_length_;
}

}  // namespace etcdpp::server
