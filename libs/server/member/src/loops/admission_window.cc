#include <etcdpp/member/loops/admission_window.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace etcdpp::server {

namespace {

using FractionalSeconds = std::chrono::duration<double>;

/// A write may wait for one fsync, and then needs its own. Twice that lets the window grow.
constexpr int kLatenciesPerHorizon = 4;
/// A longer latency comes from an outage.
constexpr base::Duration kMaxUnloadedLatency = std::chrono::seconds(2);
/// Each measurement under load leaves the cluster idle for about half a horizon.
constexpr int kHorizonsBetweenMeasurements = 8;
/// A longer latency counts at once, because measuring it again would keep the other writes waiting too long.
constexpr base::Duration kMaxCommitWait = std::chrono::seconds(1);
constexpr base::Instant kNever{};

}  // namespace

void AdmissionWindow::on_applied(std::uint64_t cost, std::uint64_t ahead, base::Duration latency, base::Instant now) {
  applied_ = recently_applied(now) + static_cast<double>(cost);
  applied_at_ = std::max(applied_at_, now);
  unloaded_latency_ = std::min(unloaded_latency_, latency);
  if (ahead >= kNearlyEmptyBytes) return;
  const FractionalSeconds transfer(static_cast<double>(ahead + cost) / kMinThroughput);
  const base::Duration without_transfer = latency - std::chrono::duration_cast<base::Duration>(transfer);
  // The write may have waited for a commit of the database. So a steep rise counts only if the next write shows it too.
  if (kLatenciesPerHorizon * without_transfer > 2 * horizon() && without_transfer < kMaxCommitWait &&
      std::exchange(measured_at_, kNever) != kNever)
    return;
  unloaded_latency_ = std::clamp(without_transfer, unloaded_latency_, kMaxUnloadedLatency);
  measured_at_ = now;
}

std::uint64_t AdmissionWindow::bytes(base::Instant now) const {
  const double at_min_throughput = kMinThroughput * FractionalSeconds(horizon()).count();
  return static_cast<std::uint64_t>(std::max(recently_applied(now) / 2, at_min_throughput));
}

base::Duration AdmissionWindow::horizon() const {
  return std::max(kMinHorizon, kLatenciesPerHorizon * unloaded_latency_);
}

bool AdmissionWindow::is_outdated(base::Instant now) const {
  return now - measured_at_ > kHorizonsBetweenMeasurements * horizon();
}

double AdmissionWindow::recently_applied(base::Instant now) const {
  if (now <= applied_at_) return applied_;
  return applied_ * std::exp(-(FractionalSeconds(now - applied_at_) / (2 * horizon())));
}

}  // namespace etcdpp::server
