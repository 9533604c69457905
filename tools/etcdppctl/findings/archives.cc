#include <fmt/format.h>

#include "rules.h"

namespace etcdpp::ctl {

void look_at_archives(const ClusterReport& report, Findings& found) {
  constexpr std::int64_t kPatienceSeconds = 30;
  for (const MemberAnswer& answer : report.members) {
    const PageFacts& page = answer.page;
    // These members archive nothing, and have findings of their own.
    if (page.refilling || page.diverged || page.starting) continue;
    if (page.archive_lag_seconds <= page.archive_interval_seconds + kPatienceSeconds) continue;
    found.push_back({"archive-behind",
                     {answer.subject()},
                     fmt::format("The archive of {} lacks the writes of the last {}. Unless it is still sending its "
                                 "first database, its log says why. It catches up by itself when it can.",
                                 answer.title(), seconds_text(page.archive_lag_seconds))});
  }
}

}  // namespace etcdpp::ctl
