#include "space.h"

#include <algorithm>

#include <fmt/format.h>

#include "rules.h"
#include "text/counted.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// The default of --max-request-bytes.
constexpr std::int64_t kLargeWriteBytes = 3 << 19;
/// Rows never take more than this multiple of their size in pages.
constexpr std::int64_t kMaxSlackFactor = 4;

std::int64_t largest_key_bytes(const ClusterReport& report) {
  return report.keys ? report.keys->largest_bytes : 0;
}

bool has_ample_space(const ClusterReport& report, std::int64_t bytes, std::int64_t quota) {
  return quota <= 0 || bytes <= quota - std::max(quota / 5, largest_key_bytes(report));
}

/// What the present keys, leases and users take, with the slack of their pages. After a compaction, etcd counts the
/// freed pages as used until its next commits, and none come during an alarm.
std::int64_t present_bytes(const ClusterReport& report, const MemberAnswer& answer) {
  const std::int64_t rest = answer.status->dbsizeinuse() - history_bytes(report, answer);
  if (answer.metrics.program == "etcdpp" || report.keys->has_history || !report.keys->error.empty()) return rest;
  return std::min(rest, kMaxSlackFactor * (report.keys->bytes + report.keys->other.bytes()));
}

using SpaceTest = bool (*)(const ClusterReport&, std::int64_t bytes, std::int64_t quota);

Remedy mildest_remedy(const ClusterReport& report, const MemberAnswer& answer, SpaceTest is_enough) {
  const std::int64_t quota = quota_of(answer), in_use = answer.status->dbsizeinuse();
  if (answer.metrics.shadow) return Remedy::kNone;  // it ignores its quota
  if (quota == 0 && report.has_alarm(etcdserverpb::NOSPACE)) return Remedy::kUnknown;
  if (is_enough(report, counted_bytes(answer), quota)) return Remedy::kNone;
  if (is_enough(report, in_use, quota)) return Remedy::kDefragment;
  if (!report.keys) return Remedy::kUnknown;
  if (!is_enough(report, present_bytes(report, answer), quota)) return Remedy::kFewerKeys;
  if (!report.keys->has_history) return Remedy::kDefragment;
  return report.keys->error.empty() ? Remedy::kCompact : Remedy::kUnknown;
}

SpaceVerdict verdict_by(const ClusterReport& report, SpaceTest is_enough) {
  SpaceVerdict verdict;
  for (const MemberAnswer& answer : report.members) {
    // Such a member has a finding of its own, and `make-room` would not help it.
    if (answer.metrics.compaction_waits && !report.has_alarm(etcdserverpb::NOSPACE)) continue;
    const Remedy remedy = answer.status ? mildest_remedy(report, answer, is_enough) : Remedy::kNone;
    if (remedy == Remedy::kNone) continue;
    std::vector<const MemberAnswer*>& members = verdict.short_of_space;
    members.insert(remedy > verdict.remedy ? members.begin() : members.end(), &answer);
    verdict.remedy = std::max(verdict.remedy, remedy);
  }
  return verdict;
}

/// The sentence about the parts of the file that are neither keys nor history.
std::string other_contents_text(const ClusterReport& report, const MemberAnswer& answer) {
  const OtherRows& other = report.keys->other;
  const std::int64_t used = present_bytes(report, answer) + history_bytes(report, answer);
  std::vector<std::string> parts{"Free pages take " + size_text(answer.status->dbsize() - used)}, unknown;
  if (other.leases) {
    parts.push_back(fmt::format("leases {} ({})", size_text(other.lease_bytes), counted(*other.leases, "lease")));
  } else {
    unknown.emplace_back("leases");
  }
  if (other.auth_bytes) {
    parts.push_back("users with their roles " + size_text(*other.auth_bytes));
  } else {
    unknown.emplace_back("users");
  }
  return " " + join_names(parts) + (unknown.empty() ? "" : "; " + join_names(unknown) + " are counted as keys") + ".";
}

std::string contents_text(const ClusterReport& report, const MemberAnswer& answer) {
  if (!report.keys) return "";
  const KeySizes& keys = *report.keys;
  const std::int64_t history = history_bytes(report, answer);
  const std::int64_t key_bytes = std::max(present_bytes(report, answer) - keys.other.bytes(), keys.bytes);
  std::string text = fmt::format(" Current keys take {}, and the history {}.", size_text(key_bytes),
                                 history > 0 ? (keys.history_bytes ? "" : "up to ") + size_text(history) : "nothing");
  if (!keys.error.empty())
    text = fmt::format(" The keys could not all be measured ({}){}.", keys.error,
                       keys.bytes > 0 ? ", but take at least " + size_text(keys.bytes) : "");
  text += other_contents_text(report, answer);
  std::vector<std::string> prefixes;
  prefixes.reserve(keys.prefixes.size());
  for (const PrefixSize& one : keys.prefixes)
    prefixes.push_back(fmt::format("{} ({})", go_quote(one.prefix), size_text(one.bytes)));
  if (prefixes.empty()) return text;
  return fmt::format("{} The largest {} {}.", text, prefixes.size() == 1 ? "prefix is" : "prefixes are",
                     join_names(prefixes));
}

}  // namespace

std::int64_t quota_of(const MemberAnswer& answer) {
  // The status of etcd has it since 3.6.
  return answer.status->dbsizequota() != 0 ? answer.status->dbsizequota() : answer.metrics.quota_bytes;
}

std::int64_t counted_bytes(const MemberAnswer& answer) {
  return answer.metrics.program == "etcdpp" ? answer.status->dbsizeinuse() : answer.status->dbsize();
}

std::int64_t history_bytes(const ClusterReport& report, const MemberAnswer& answer) {
  if (!report.keys || !report.keys->has_history) return 0;
  const KeySizes& keys = *report.keys;
  const std::int64_t in_use = std::max(answer.status->dbsizeinuse() - keys.other.bytes(), keys.bytes);
  // An error in the estimate for many leases must not be blamed on a small history.
  if (keys.history_bytes && keys.other.bytes() > keys.bytes + *keys.history_bytes)
    return std::min(in_use - keys.bytes, *keys.history_bytes);
  if (!keys.history_bytes || keys.bytes == 0) return in_use - keys.bytes;
  // Old and present rows share the slack of the pages.
  const double share = static_cast<double>(*keys.history_bytes) / static_cast<double>(*keys.history_bytes + keys.bytes);
  return static_cast<std::int64_t>(share * static_cast<double>(in_use));
}

bool takes_writes(const ClusterReport& report, std::int64_t bytes, std::int64_t quota) {
  return quota <= 0 || bytes <= quota - std::max(std::min(quota / 5, kLargeWriteBytes), largest_key_bytes(report));
}

SpaceVerdict judge_space(const ClusterReport& report) {
  SpaceVerdict verdict = verdict_by(report, has_ample_space);
  if (verdict.remedy == Remedy::kFewerKeys && report.has_alarm(etcdserverpb::NOSPACE))
    return verdict_by(report, takes_writes);
  return verdict;
}

bool disks_refuse_puts(const ClusterReport& report) {
  return std::ranges::any_of(report.members, [](const MemberAnswer& answer) {
    return answer.status ? refuses_puts(*answer.status) : answer.metrics.refuses_puts;
  });
}

const MemberAnswer* first_to_fill(const ClusterReport& report) {
  const MemberAnswer* first = nullptr;
  for (const MemberAnswer& answer : report.members) {
    const std::int64_t seconds = answer.metrics.compaction_waits ? 0 : answer.metrics.quota_full_in_seconds;
    if (answer.status && seconds > 0 && (!first || seconds < first->metrics.quota_full_in_seconds)) first = &answer;
  }
  return first;
}

Content largest_content(const ClusterReport& report) {
  if (!report.keys) return Content::kKeys;
  const std::int64_t leases = report.keys->other.lease_bytes, users = report.keys->other.auth_bytes.value_or(0);
  if (report.keys->bytes >= std::max(leases, users)) return Content::kKeys;
  return leases >= users ? Content::kLeases : Content::kUsers;
}

bool is_short_of_space(const ClusterReport& report) {
  return report.has_alarm(etcdserverpb::NOSPACE) || disks_refuse_puts(report) || first_to_fill(report) ||
         judge_space(report).remedy != Remedy::kNone;
}

std::string space_text(const ClusterReport& report, const MemberAnswer& answer) {
  const std::int64_t quota = quota_of(answer), size = answer.status->dbsize(), in_use = answer.status->dbsizeinuse();
  const std::optional<std::int64_t>& free = answer.metrics.disk_free_bytes;
  return fmt::format("The database of {} has {}, of which {} are in use{}{}.{}", answer.title(), size_text(size),
                     size_text(in_use), quota > 0 ? "; its quota is " + size_text(quota) : "",
                     free ? "; its disk has " + size_text(*free) + " free" : "", contents_text(report, answer));
}

}  // namespace etcdpp::ctl
