#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>

#include "rules.h"

namespace etcdpp::ctl {
namespace {

/// The delay that is tolerated for a listing, and for the uploads of one member while another member keeps up.
constexpr std::int64_t kMaxArchiveDelaySeconds = 30;

/// Such a member archives nothing, and has a finding of its own.
bool archiving_is_paused(const ScrapedMetrics& metrics) {
  return metrics.refilling || metrics.diverged || metrics.starting;
}

/// Whether a write older than 10 seconds, or than a longer interval allows, may be missing. The lag can be a second too
/// low, because a member samples its applied index once per second.
bool archive_lags(const ScrapedMetrics& metrics) {
  return metrics.archive_lag_seconds >= std::max<std::int64_t>(9, metrics.archive_interval_seconds + 4);
}

bool keeps_archive_current(const MemberAnswer& answer) {
  const ScrapedMetrics& metrics = answer.metrics;
  return metrics.archives && metrics.has_leader && !archiving_is_paused(metrics) && !metrics.archive_unrestorable &&
         !archive_lags(metrics);
}

void diagnose_archive_encryption(const ClusterReport& report, Findings& found) {
  std::map<std::string, std::vector<std::string>> members_by_key;
  std::vector<std::string> subjects;
  for (const MemberAnswer& answer : report.members) {
    if (answer.metrics.archive_recipients.empty()) continue;
    members_by_key[answer.metrics.archive_recipients].push_back(answer.title());
    subjects.push_back(answer.subject());
  }
  if (members_by_key.size() < 2) return;
  std::string groups;
  for (const auto& [key, names] : members_by_key) {
    if (!groups.empty()) groups += "; ";
    groups += (key == "none" ? "no encryption" : "recipients " + base::printable(key)) + " on " + join_names(names);
  }
  found.push_back(
      {"archive-encryption-differs", subjects,
       fmt::format(
           "The members encrypt the archive differently: {}. Each key restores only what its own members upload. Give "
           "all members the same --wal-archive-recipients-file, and restart those that you change.",
           groups)});
}

}  // namespace

void diagnose_archives(const ClusterReport& report, Findings& found) {
  const bool is_current = std::ranges::any_of(report.members, keeps_archive_current);
  for (const MemberAnswer& answer : report.members) {
    const ScrapedMetrics& metrics = answer.metrics;
    if (archiving_is_paused(metrics)) continue;
    const bool far_behind = metrics.archive_lag_seconds > metrics.archive_interval_seconds + kMaxArchiveDelaySeconds;
    if (metrics.archive_unrestorable) {
      found.push_back(
          {"archive-unrestorable",
           {answer.subject()},
           fmt::format(
               "The archive of {} cannot restore the current state, because it is new, has a new encryption key, or "
               "lacks objects. The member is uploading a base snapshot. If this persists, check its log.",
               answer.title())});
    } else if (far_behind || (!is_current && archive_lags(metrics))) {
      found.push_back({"archive-behind",
                       {answer.subject()},
                       fmt::format("The archive of {} lacks the writes of the last {}. Its uploads are slow or "
                                   "failing, so check its log. It catches up automatically once the cause is fixed.",
                                   answer.title(), format_seconds(metrics.archive_lag_seconds))});
    } else if (metrics.archive_check_pending_seconds > kMaxArchiveDelaySeconds) {
      found.push_back({"archive-unchecked",
                       {answer.subject()},
                       fmt::format("The archive of {} could not be listed for {}, so the backup may no longer exist. "
                                   "Check the member's log, the store, and the permission to list it.",
                                   answer.title(), format_seconds(metrics.archive_check_pending_seconds))});
    }
  }
  diagnose_archive_encryption(report, found);
}

}  // namespace etcdpp::ctl
