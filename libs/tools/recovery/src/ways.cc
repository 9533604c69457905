#include <etcdpp/recovery/ways.h>

#include <algorithm>

#include <etcdpp/inspect/log_rest.h>
#include <etcdpp/recovery/lineage.h>

#include "chain.h"

namespace etcdpp::recovery {

namespace {

/// The entries behind `last` are left out.
std::vector<LogPart> cut_behind(std::vector<LogPart> parts, raft::Index last) {
  while (!parts.empty() && parts.back().first > last) parts.pop_back();
  if (!parts.empty()) parts.back().last = std::min(parts.back().last, last);
  return parts;
}

/// Whether these entries may follow a database of `owner`. If its own log has its last entry, a log that continues it overlaps with that
/// one, and so has the same history.
bool may_follow(const std::vector<MemberFiles>& members, const Lineage& lineage, std::size_t owner, const Place& applied, const std::vector<LogPart>& parts) {
  if (parts.empty() || parts.front().member == owner || !members[owner].log || members[owner].log->term_of(applied.index) == 0) return true;
  return std::ranges::any_of(lineage.histories, [&](const std::vector<std::size_t>& history) {
    return std::ranges::binary_search(history, owner) && std::ranges::binary_search(history, parts.front().member);
  });
}

}  // namespace

std::vector<Way> find_ways(const std::vector<MemberFiles>& members) {
  const std::vector<End> ends = possible_ends(members);
  std::vector<Chain> chains;
  for (const End& end : ends) chains.emplace_back(members, end.member, end.place);

  /// The best chain that passes the condition, from its first entry after `applied`.
  const auto entries_after = [&](raft::Index applied, const auto& fits) -> std::optional<std::vector<LogPart>> {
    for (std::size_t i = 0; i < chains.size(); ++i) {
      if (chains[i].empty() || !fits(chains[i])) continue;
      std::vector<LogPart> parts = chains[i].after(applied);
      // Two places of one term come from one leader, so the entries that lead to them do not contradict each other.
      const bool partial = members[ends[i].member].log && members[ends[i].member].log->partial;
      const bool certain = (i == 0 && !partial) || std::any_of(ends.begin(), ends.begin() + static_cast<std::ptrdiff_t>(i), [&](const End& end) { return end.place.term == ends[i].place.term; });
      return certain ? parts : cut_behind(std::move(parts), members[ends[i].member].log ? members[ends[i].member].log->commit : applied);
    }
    return std::nullopt;
  };

  const Lineage lineage = find_lineage(members);
  std::vector<Way> ways;
  if (auto parts = entries_after(0, [](const Chain& chain) { return chain.first() == 1 && !chain.oldest().restored; })) ways.push_back({.database = {}, .begin = {}, .revision = 1, .parts = *std::move(parts)});
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (std::size_t i = 0; i < members[member].databases.size(); ++i) {
      const DatabaseFacts& database = members[member].databases[i];
      if (!database.state.damage.empty() || members[member].diverged) continue;
      const Place begin = database.place();
      auto parts = entries_after(begin.index, [&](const Chain& chain) { return chain.continues(begin) && may_follow(members, lineage, member, begin, chain.after(begin.index)); });
      ways.push_back({.database = DatabaseChoice{member, i}, .begin = begin, .revision = database.state.revision, .parts = std::move(parts).value_or(std::vector<LogPart>())});
    }
  }
  std::ranges::stable_sort(ways, {}, [](const Way& way) { return way.begin.index; });
  return ways;
}

std::vector<std::string> doubts_about_last_writes(base::Env& env, const std::vector<MemberFiles>& members) {
  raft::Index reached = 0;
  for (const Way& way : find_ways(members)) reached = std::max(reached, way.end());
  const bool has_log = std::ranges::any_of(members, [](const MemberFiles& files) { return files.log.has_value(); });
  std::vector<std::string> doubts;
  for (const MemberFiles& files : members) {
    const DatabaseFacts* const database = files.newest_database();
    const auto rest = database ? inspect::database::find_log_rest(env, database->path) : std::nullopt;
    if (!rest || rest->shortfall().empty() || (has_log && rest->log_index <= reached)) continue;
    doubts.push_back("The last writes may be missing: " + rest->shortfall() + "." + (files.log ? "" : " Name the directory of the log as well."));
  }
  return doubts;
}

}  // namespace etcdpp::recovery
