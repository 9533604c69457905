#include "quota_forecast.h"

#include <algorithm>
#include <chrono>

namespace etcdpp::server {
namespace {

constexpr int kHorizonPerWindow = 60;
constexpr base::Duration kMaxHorizon = std::chrono::days(1);
constexpr std::size_t kKeptIntervals = 4;
/// Until compactions were observed, they are assumed to come somewhere between these intervals. The first is that of
/// Kubernetes.
constexpr base::Duration kShortCompactionInterval = std::chrono::minutes(5);
constexpr base::Duration kLongCompactionInterval = std::chrono::hours(1);
/// A compaction that is overdue is expected to stay away for this many times its delay.
constexpr int kHorizonPerDelay = 4;

}  // namespace

QuotaForecast::QuotaForecast(std::uint64_t quota_bytes, base::Duration retention)
    : quota_bytes_(quota_bytes), retention_(std::min(retention, Trend::kMaxWindow)) {}

void QuotaForecast::add(base::Instant now, std::uint64_t bytes, std::int64_t compact_revision) {
  size_.add(now, static_cast<double>(bytes));
  if (compact_revision_ == compact_revision) return;
  if (compact_revision_) intervals_.push_back(now - last_compaction_);
  if (intervals_.size() > kKeptIntervals) intervals_.pop_front();
  compact_revision_ = compact_revision;
  last_compaction_ = now;
}

base::Duration QuotaForecast::cycle() const {
  if (compact_revision_.value_or(0) <= 0) return retention_;
  // The first interval is incomplete, because it begins with the member's start.
  return std::max(retention_, intervals_.size() < 2 ? kLongCompactionInterval : std::ranges::max(intervals_));
}

base::Duration QuotaForecast::horizon(base::Instant now, base::Duration window) const {
  const base::Duration longest = std::min(kHorizonPerWindow * window, kMaxHorizon);
  if (window >= Trend::kParts * cycle()) return longest;
  const base::Duration assumed = retention_ > base::Duration::zero() ? retention_ : kShortCompactionInterval;
  const base::Instant due = last_compaction_ + (intervals_.empty() ? assumed : std::ranges::max(intervals_));
  const base::Duration until_compaction = now < due ? due - now : kHorizonPerDelay * (now - due);
  // After a rise in load, the history grows for two cycles. Growth that lasts longer is likely to go on.
  const base::Duration outlasted = window > 3 * cycle() ? window : base::Duration::zero();
  return std::min(longest, std::max(until_compaction, outlasted));
}

std::optional<QuotaForecast::Warning> QuotaForecast::warning(base::Instant now) const {
  if (quota_bytes_ == 0) return std::nullopt;
  for (base::Duration window = Trend::kMinWindow; window <= Trend::kMaxWindow; window += window / 4) {
    const auto growth = size_.steady_growth(now, window);
    if (!growth) continue;
    const double seconds = (static_cast<double>(quota_bytes_) - growth->peak) / growth->per_second;
    if (seconds <= std::chrono::duration<double>(horizon(now, window)).count())
      return Warning{std::max(seconds, 1.0), growth->per_second};
  }
  return std::nullopt;
}

}  // namespace etcdpp::server
