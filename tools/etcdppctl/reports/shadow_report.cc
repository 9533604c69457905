#include "shadow_report.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>

#include "text/counted.h"
#include "text/go_text.h"
#include "text/text_columns.h"

namespace etcdpp::ctl {
namespace {

std::string shadow_time_text(std::int64_t seconds) {
  constexpr std::int64_t kEndOfYear9999 = 253'402'300'799;
  return base::rfc3339(std::clamp<std::int64_t>(seconds, 0, kEndOfYear9999) * 1000);
}

std::string shadow_table(const ClusterReport& report) {
  const std::vector<std::string> headings{"NAME", "ROLE", "PROGRAM", "MEMORY", "DB SIZE", "IN USE", "REVISION"};
  std::vector<std::vector<std::string>> rows;
  for (const MemberAnswer& answer : report.members) {
    const ScrapedMetrics& metrics = answer.metrics;
    std::vector<std::string> row{base::printable(answer.subject()), answer.role(),
                                 metrics.program.empty() ? "-" : metrics.program,
                                 metrics.process_resident_bytes > 0 ? size_text(metrics.process_resident_bytes) : "-"};
    if (const auto& status = answer.status)
      row.insert(row.end(), {size_text(status->dbsize()), size_text(status->dbsizeinuse()),
                             std::to_string(status->header().revision())});
    row.resize(headings.size(), "-");
    rows.push_back(std::move(row));
  }
  return text_columns(headings, rows);
}

std::string shadow_verdict(const MemberAnswer& shadow, const std::string& lag) {
  const ScrapedMetrics& metrics = shadow.metrics;
  if (!lag.empty()) return "NOT CURRENT: " + lag + ", so its comparisons and its archive miss the newest writes.\n";
  if (!shadow.diverged())
    return metrics.shadow_matches > 0 && metrics.shadow_dissenting_voters == 0 ? "No difference was found.\n" : "";
  const std::int64_t revision = metrics.shadow_differing_revision;
  return fmt::format(
      "DIFFERENCE: {}its keys differ from those of a quorum. Its base snapshots since the last match are suspect.\n"
      "Keep its data directory for a bug report, and {}.\n",
      revision > 0 ? fmt::format("at revision {}, ", revision) : "",
      metrics.shadow ? "replace it with `shadow remove` and `shadow add`" : "remove it with `member remove`");
}

std::string shadow_archive_text(const ScrapedMetrics& metrics) {
  if (!metrics.archives) return "It makes no backups, because it runs without --wal-archive.\n";
  if (metrics.archived_seconds == 0) return "It has not archived a restorable write since its start.\n";
  return "The newest archived write is from " + shadow_time_text(metrics.archived_seconds) + ".\n";
}

}  // namespace

std::uint64_t committed_index(const ClusterReport& report) {
  std::uint64_t index = 0;
  for (const MemberAnswer& answer : report.members)
    if (answer.status) index = std::max(index, answer.status->raftindex());
  return index;
}

std::string shadow_lag(const ClusterReport& report, const MemberAnswer& shadow, std::uint64_t awaited_index) {
  const ScrapedMetrics& metrics = shadow.metrics;
  if (!metrics.shadow || shadow.diverged()) return "";
  // A learner never campaigns, so it keeps the name of a leader that it no longer hears.
  if (!shadow.has_leader() || !metrics.hears(report.leader())) return "it is cut off from the leader";
  const std::uint64_t applied =
      shadow.status ? shadow.status->raftappliedindex() : static_cast<std::uint64_t>(metrics.applied_index);
  const auto is_far_behind = [&shadow](const Finding& finding) {
    return finding.id == "member-behind" && finding.subjects.front() == shadow.subject();
  };
  if (applied >= awaited_index && std::ranges::none_of(report.findings, is_far_behind)) return "";
  const std::uint64_t behind = std::max({committed_index(report), awaited_index, applied}) - applied;
  return fmt::format("it is {} {} behind the leader", behind, behind == 1 ? "entry" : "entries");
}

std::string shadow_summary(const MemberAnswer& shadow) {
  const ScrapedMetrics& metrics = shadow.metrics;
  std::string text =
      "The member " + shadow.subject() +
      (metrics.shadow ? " is a shadow, and does not vote." : " was promoted, so it votes and is no longer a shadow.");
  if (metrics.shadow_matches == 0) {
    text += " No comparison with the voters has matched yet.";
  } else {
    text += fmt::format(" Its keys matched the voters' in {}, from revision {} to {}, most recently at {}.",
                        counted(metrics.shadow_matches, "comparison"), metrics.shadow_first_revision,
                        metrics.shadow_matched_revision, shadow_time_text(metrics.shadow_matched_seconds));
  }
  if (metrics.shadow_compares_only_compactions)
    text += " The database is large, so only the hashes of compactions are compared, each after the next compaction.";
  if (metrics.shadow_dissenting_voters > 0)
    text += fmt::format(
        " {} had a hash that neither the shadow nor a quorum confirmed, and may be corrupt: see the shadow's log, and "
        "run `endpoint hashkv` on the voters.",
        counted(metrics.shadow_dissenting_voters, "voter"));
  return text;
}

std::string shadow_report_text(const ClusterReport& report, const MemberAnswer& shadow, const std::string& lag) {
  return shadow_table(report) + "\n" + base::printable(shadow_summary(shadow)) + "\n" + shadow_verdict(shadow, lag) +
         shadow_archive_text(shadow.metrics) +
         "\nOnly the stored keys and their history are compared. Reads and watches are not compared.\n"
         "The voters' memory includes what they need for their clients, and a shadow has none.\n";
}

std::string shadow_report_json(const ClusterReport& report, const MemberAnswer& shadow, const std::string& lag) {
  const ScrapedMetrics& metrics = shadow.metrics;
  nlohmann::json document;
  document["name"] = shadow.member.name();
  document["id"] = hex(shadow.member.id());
  document["promoted"] = metrics.promoted_shadow;
  document["matches"] = metrics.shadow_matches;
  document["first_matched_revision"] = metrics.shadow_first_revision;
  document["matched_revision"] = metrics.shadow_matched_revision;
  if (metrics.shadow_matches > 0) document["matched_at"] = shadow_time_text(metrics.shadow_matched_seconds);
  if (!lag.empty()) document["not_current"] = lag;
  document["differs"] = shadow.diverged();
  document["differing_revision"] = metrics.shadow_differing_revision;
  document["dissenting_voters"] = metrics.shadow_dissenting_voters;
  document["compares_only_compactions"] = metrics.shadow_compares_only_compactions;
  document["not_compared"] = std::vector<std::string>{"reads", "watches"};
  if (metrics.archived_seconds > 0) document["archived_at"] = shadow_time_text(metrics.archived_seconds);
  for (const MemberAnswer& answer : report.members) {
    nlohmann::json member;
    member["name"] = answer.subject();
    member["role"] = answer.role();
    member["program"] = answer.metrics.program;
    if (answer.metrics.process_resident_bytes > 0) member["memory_bytes"] = answer.metrics.process_resident_bytes;
    if (answer.status) {
      member["db_size_bytes"] = answer.status->dbsize();
      member["db_in_use_bytes"] = answer.status->dbsizeinuse();
      member["revision"] = answer.status->header().revision();
    }
    document["members"].push_back(std::move(member));
  }
  return document.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

}  // namespace etcdpp::ctl
