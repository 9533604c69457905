#include "top_reading.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/human_bytes.h>

#include "text/go_text.h"
#include "text/text_columns.h"

namespace etcdpp::ctl {
namespace {

constexpr std::size_t kSlowestShown = 5;

std::string with_decimals(double number, int decimals) { return fmt::format("{:.{}f}", number, decimals); }

/// The load between two pages. There is none if the member has started again between them, because it counts from 0 then.
std::optional<MemberLoad> load_between(const MemberLoad& before, const MemberLoad& now, double seconds) {
  if (now.requests < before.requests || now.syncs < before.syncs || seconds <= 0) return std::nullopt;
  MemberLoad load{.requests = (now.requests - before.requests) / seconds, .failed = (now.failed - before.failed) / seconds, .syncs = (now.syncs - before.syncs) / seconds};
  if (before.slow && now.slow) load.slow = std::max(0.0, *now.slow - *before.slow) / seconds;
  if (now.syncs > before.syncs) load.sync_seconds = (now.sync_seconds - before.sync_seconds) / (now.syncs - before.syncs);
  return load;
}

/// Adds the kinds of requests that a member has answered between two pages.
void add_requests(TopReading& reading, const std::string& member, const MemberLoad& before, const MemberLoad& now) {
  for (const auto& [kind, totals] : now.kinds) {
    const RequestTotals earlier = before.kinds.contains(kind) ? before.kinds.at(kind) : RequestTotals{};
    const double count = totals.count - earlier.count, mean = (totals.seconds - earlier.seconds) / std::max(count, 1.0);
    if (count > 0 && mean >= 0) reading.slowest.push_back({kind, member, count / reading.seconds, mean});
  }
}

/// One note for each sentence, because the live view cuts long lines.
void add_sentences(std::vector<std::string>& notes, const Finding& finding) {
  for (std::string_view rest = finding.what; !rest.empty();) {
    const std::size_t end = std::min(rest.find(". "), rest.size() - 1) + 1;
    notes.emplace_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  for (const std::string& command : finding.commands) notes.push_back("  " + command);
}

std::int64_t newest_revision(const ClusterReport& cluster) {
  std::int64_t revision = 0;
  for (const MemberAnswer& answer : cluster.members)
    if (answer.status) revision = std::max(revision, answer.status->header().revision());
  return revision;
}

std::string time_text(double seconds) { return with_decimals(seconds * 1000, 1) + " ms"; }

std::vector<std::string> row_of(const TopMember& member) {
  std::vector<std::string> row{base::printable(member.name), member.role};
  if (member.answers) row.insert(row.end(), {std::to_string(member.behind), bytes_text(static_cast<double>(member.db_size)), bytes_text(static_cast<double>(member.db_in_use))});
  else row.insert(row.end(), 3, "-");
  if (const auto& load = member.load)
    row.insert(row.end(), {rate_text(load->requests), rate_text(load->failed), load->slow ? rate_text(*load->slow) : "-", load->syncs > 0 ? time_text(load->sync_seconds) : "-"});
  else row.insert(row.end(), 4, "-");
  return row;
}

}  // namespace

std::string rate_text(double number) { return with_decimals(number, number > 0 && number < 10 ? 1 : 0); }

std::string bytes_text(double bytes) { return base::human_bytes(static_cast<std::uint64_t>(std::max(0.0, bytes))); }

std::string decimal(double number) {
  if (!std::isfinite(number)) return "0";
  std::string text = with_decimals(number, 3);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

TopReading compare_samples(const TopSample& before, const TopSample& now) {
  TopReading reading{.cluster_id = now.cluster.cluster_id,
                     .revision = newest_revision(now.cluster),
                     .seconds = std::chrono::duration<double>(now.when - before.when).count(),
                     .notes = now.notes,
                     .clients = now.clients,
                     .watched = now.watched};
  if (reading.seconds > 0 && newest_revision(before.cluster) > 0) reading.revisions = std::max(0.0, static_cast<double>(reading.revision - newest_revision(before.cluster)) / reading.seconds);
  std::uint64_t newest = 0;
  for (const MemberAnswer& answer : now.cluster.members)
    if (answer.status) newest = std::max(newest, answer.status->raftindex());
  for (const Finding& finding : now.cluster.findings) add_sentences(reading.notes, finding);
  for (const MemberAnswer& answer : now.cluster.lines()) {
    const std::uint64_t id = answer.member.id();
    TopMember member{.name = id == 0 ? answer.endpoint : answer.member.name().empty() ? hex(id) : answer.member.name(), .id = id, .role = answer.role(), .error = answer.error};
    if (answer.status) {
      member.answers = true;
      member.behind = newest - std::min(newest, answer.status->raftappliedindex());
      member.db_size = answer.status->dbsize();
      member.db_in_use = answer.status->dbsizeinuse();
    }
    const auto first = before.loads.find(id), second = now.loads.find(id);
    if (first != before.loads.end() && second != now.loads.end()) member.load = load_between(first->second, second->second, reading.seconds);
    if (member.load) add_requests(reading, member.name, first->second, second->second);
    reading.members.push_back(std::move(member));
  }
  std::ranges::stable_sort(reading.slowest, std::greater{}, &TopRequest::mean_seconds);
  reading.slowest.resize(std::min(reading.slowest.size(), kSlowestShown));
  if (!now.writes.error.empty()) reading.notes.push_back("the prefixes are not counted any more: " + now.writes.error);
  for (const auto& [prefix, heat] : now.writes.prefixes)
    if (reading.seconds > 0) reading.prefixes.push_back({prefix, static_cast<double>(heat.writes) / reading.seconds, static_cast<double>(heat.bytes) / reading.seconds});
  if (now.clients && !now.watched) {
    for (const usage::PrefixRow& row : now.clients->writes) reading.prefixes.push_back({row.prefix, row.traffic.count, row.traffic.bytes});
    std::ranges::stable_sort(reading.prefixes, std::greater{}, &TopPrefix::writes);
  }
  return reading;
}

std::string top_text(const TopReading& reading, std::size_t max_rows) {
  std::string text = "Cluster " + hex(reading.cluster_id) + ", revision " + std::to_string(reading.revision) + ", " + rate_text(reading.revisions) + " new revisions per second\n\n";
  if (reading.cluster_id == 0) text.clear();
  std::vector<std::vector<std::string>> rows;
  for (const TopMember& member : reading.members) rows.push_back(row_of(member));
  text += text_columns({"NAME", "ROLE", "BEHIND", "DB SIZE", "IN USE", "REQUESTS/S", "FAILED/S", "SLOW/S", "LOG SYNC"}, rows);
  if (!reading.slowest.empty()) {
    rows.clear();
    for (const TopRequest& request : reading.slowest) rows.push_back({base::printable(request.kind), base::printable(request.member), time_text(request.mean_seconds), rate_text(request.rate)});
    rows.resize(std::min(rows.size(), max_rows));
    text += "\n" + text_columns({"SLOWEST REQUESTS", "AT", "MEAN TIME", "REQUESTS/S"}, rows);
  }
  if (reading.watched && !reading.prefixes.empty()) {
    rows.clear();
    for (const TopPrefix& prefix : reading.prefixes) rows.push_back({rate_text(prefix.writes), bytes_text(prefix.bytes), prefix.prefix.empty() ? "(keys without a prefix)" : base::printable(prefix.prefix)});
    rows.resize(std::min(rows.size(), max_rows));
    text += "\n" + text_columns({"WRITES/S", "BYTES/S", "PREFIX"}, rows);
  }
  if (!reading.notes.empty()) text += "\n";
  for (const std::string& note : reading.notes) text += base::printable(note) + "\n";
  if (reading.clients) text += usage_text(*reading.clients, max_rows);
  return text;
}

}  // namespace etcdpp::ctl
