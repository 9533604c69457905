#include "space.h"

#include <algorithm>

#include <fmt/format.h>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// The default of --max-request-bytes.
constexpr std::int64_t kLargeWriteBytes = 3 << 19;

std::int64_t largest_key_bytes(const ClusterReport& report) {
  return report.keys ? report.keys->largest_bytes : 0;
}

bool has_ample_space(const ClusterReport& report, std::int64_t bytes, std::int64_t quota) {
  return quota <= 0 || bytes <= quota - std::max(quota / 5, largest_key_bytes(report));
}

/// What the present keys take, with the slack of their pages. After a compaction, etcd counts the freed pages as used
/// until its next commits, and none come during an alarm.
std::int64_t present_bytes(const ClusterReport& report, const MemberAnswer& answer) {
  constexpr std::int64_t kMaxSlackFactor = 4;
  const std::int64_t rest = answer.status->dbsizeinuse() - history_bytes(report, answer);
  if (answer.metrics.program == "etcdpp" || report.keys->has_history || !report.keys->error.empty()) return rest;
  return std::min(rest, kMaxSlackFactor * report.keys->bytes);
}

using SpaceTest = bool (*)(const ClusterReport&, std::int64_t bytes, std::int64_t quota);

Remedy mildest_remedy(const ClusterReport& report, const MemberAnswer& answer, SpaceTest is_enough) {
  const std::int64_t quota = quota_of(answer), in_use = answer.status->dbsizeinuse();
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
    const Remedy remedy = answer.status ? mildest_remedy(report, answer, is_enough) : Remedy::kNone;
    if (remedy == Remedy::kNone) continue;
    std::vector<const MemberAnswer*>& members = verdict.short_of_space;
    members.insert(remedy > verdict.remedy ? members.begin() : members.end(), &answer);
    verdict.remedy = std::max(verdict.remedy, remedy);
  }
  return verdict;
}

std::string contents_text(const ClusterReport& report, const MemberAnswer& answer) {
  if (!report.keys) return "";
  const KeySizes& keys = *report.keys;
  const std::int64_t history = history_bytes(report, answer);
  std::string text = fmt::format(" Current keys take {}, and the history {}.", size_text(present_bytes(report, answer)),
                                 history > 0 ? (keys.history_bytes ? "" : "up to ") + size_text(history) : "nothing");
  if (!keys.error.empty())
    text = fmt::format(" The keys could not all be measured ({}){}.", keys.error,
                       keys.bytes > 0 ? ", but take at least " + size_text(keys.bytes) : "");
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
  const std::int64_t in_use = std::max(answer.status->dbsizeinuse(), keys.bytes);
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

bool is_short_of_space(const ClusterReport& report) {
  return report.has_alarm(etcdserverpb::NOSPACE) || disks_refuse_puts(report) ||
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
