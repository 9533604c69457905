#include <etcdpp/transport/end_evidence.h>

#include <chrono>

namespace etcdpp::transport {
namespace {

constexpr int kRoundsOfLook = 2;
/// The second round does not wait for the first one, so a look takes one round trip and this pause.
constexpr base::Duration kBetweenRounds = std::chrono::milliseconds(10);
/// The pause between two looks begins with kBetweenRounds, and doubles.
constexpr int kMaxLooks = 8;
/// What a refusal may take in addition to two round trips.
constexpr base::Duration kKnockPatience = std::chrono::milliseconds(100);

}  // namespace

void EndEvidence::streams_closed(base::Duration round_trip) {
  end_look();
  limit_ = kKnockPatience + 2 * round_trip;
  failed_looks_ = 0;
  knock();
}

void EndEvidence::end_look() {
  port_.cancel_all();
  rounds_ = 0;
  pending_ = 0;
}

void EndEvidence::knock() {
  // The round trip may be unknown or out of date, so each look is more patient than the one before.
  pending_ += port_.knock(limit_ * (1 + failed_looks_));
  if (++rounds_ < kRoundsOfLook) port_.wake_after(kBetweenRounds);
}

void EndEvidence::knocked(bool refused) {
  if (refused && (--pending_ > 0 || rounds_ < kRoundsOfLook)) return;
  end_look();
  if (refused) return port_.ended();
  if (++failed_looks_ < kMaxLooks) port_.wake_after(kBetweenRounds * (1 << (failed_looks_ - 1)));
}

}  // namespace etcdpp::transport
