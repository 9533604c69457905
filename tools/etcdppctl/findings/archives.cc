#include <fmt/format.h>

#include "rules.h"

namespace etcdpp::ctl {

void diagnose_archives(const ClusterReport& report, Findings& found) {
  constexpr std::int64_t kPatienceSeconds = 30;
  for (const MemberAnswer& answer : report.members) {
    const ScrapedMetrics& metrics = answer.metrics;
    // These members archive nothing, and have findings of their own.
    if (metrics.refilling || metrics.diverged || metrics.starting) continue;
    if (metrics.archive_lag_seconds <= metrics.archive_interval_seconds + kPatienceSeconds) continue;
    found.push_back({"archive-behind",
                     {answer.subject()},
                     fmt::format("The archive of {} lacks the writes of the last {}. Unless it is still sending its "
                                 "first database, its log says why. It catches up by itself when it can.",
                                 answer.title(), format_seconds(metrics.archive_lag_seconds))});
  }
}

}  // namespace etcdpp::ctl
