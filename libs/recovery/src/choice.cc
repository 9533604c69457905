#include <etcdpp/recovery/choice.h>

#include <algorithm>
#include <map>
#include <set>

#include <etcdpp/recovery/errc.h>

#include "chain.h"

namespace etcdpp::recovery {

namespace {

/// The members after the entry `last`, and whether each of them has a vote.
std::map<std::uint64_t, bool> votes_after(const std::vector<MemberFiles>& members, const Choice& choice, raft::Index last) {
  std::map<std::uint64_t, bool> votes;
  if (choice.database)
    for (const auto& member : members[choice.database->member].databases[choice.database->database].state.members) votes[member.id] = !member.is_learner;
  for (const LogPart& part : choice.parts) {
    for (const MemberChange& change : members[part.member].log->changes) {
      if (change.place.index < part.first || change.place.index > std::min(part.last, last)) continue;
      if (change.type == raft::ConfChangeType::kRemoveNode) votes.erase(change.member_id);
      else if (change.type != raft::ConfChangeType::kUpdateNode) votes[change.member_id] = change.type == raft::ConfChangeType::kAddNode;
    }
  }
  return votes;
}

enum class Condition { kSound, kDisputed, kDamaged };

Condition condition_of(const DatabaseFacts& database) {
  if (!database.state.damage.empty()) return Condition::kDamaged;
  return database.disputed ? Condition::kDisputed : Condition::kSound;
}

/// The best database in this condition from which the end can be reached.
std::optional<Choice> begin_with_database(const std::vector<MemberFiles>& members, const End& end, const Chain& chain, Condition condition) {
  std::optional<Choice> best;
  Place best_place;
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (std::size_t i = 0; i < members[member].databases.size(); ++i) {
      const DatabaseFacts& database = members[member].databases[i];
      const Place place = database.place();
      if (condition_of(database) != condition || (place != end.place && !chain.continues(place))) continue;
      if (best && (place < best_place || (place == best_place && member != end.member))) continue;
      best_place = place;
      best = Choice{.member = end.member, .end = end.place, .database = DatabaseChoice{member, i}, .salvage = condition == Condition::kDamaged,
                    .parts = place == end.place ? std::vector<LogPart>() : chain.after(place.index), .newest = {}};
    }
  }
  return best;
}

std::optional<Choice> begin_with_log(const End& end, const Chain& chain) {
  if (chain.empty() || chain.first() != 1 || chain.oldest().restored) return std::nullopt;
  return Choice{.member = end.member, .end = end.place, .database = {}, .salvage = false, .parts = chain.after(0), .newest = {}};
}

}  // namespace

base::Result<Choice> choose(const std::vector<MemberFiles>& members) {
  const std::vector<End> ends = possible_ends(members);
  for (const End& end : ends) {
    const Chain chain(members, end.member, end.place);
    std::optional<Choice> choice = begin_with_database(members, end, chain, Condition::kSound);
    if (!choice) choice = begin_with_log(end, chain);
    if (!choice) choice = begin_with_database(members, end, chain, Condition::kDisputed);
    if (!choice) choice = begin_with_database(members, end, chain, Condition::kDamaged);
    if (!choice) continue;
    choice->newest = ends.front().place;
    return *std::move(choice);
  }
  std::string names;
  for (const MemberFiles& member : members) names += (names.empty() ? "" : ", ") + member.directory;
  return base::Error(Errc::kNoData, names + ": there is no database, and no log that begins with the first entry; add the directory of another member, or restore a snapshot");
}

Completeness completeness(const std::vector<MemberFiles>& members, const Choice& choice) {
  std::set<std::uint64_t> logs;
  raft::Index committed = 0;
  for (const MemberFiles& member : members) {
    if (member.log) committed = std::max(committed, member.log->commit);
    if (!member.log || !member.log->damage.empty()) continue;
    // A log that ends before its database has lost synced entries, and perhaps more than the database knows.
    const DatabaseFacts* own = member.newest_database();
    if (!own || !member.log->end() || own->state.consistent_index <= member.log->end()->index) logs.insert(member.log->member_id);
  }
  const auto count_after = [&](raft::Index last) {
    Completeness result;
    for (const auto& [id, vote] : votes_after(members, choice, last)) {
      if (!vote) continue;
      ++result.voters;
      if (logs.contains(id)) ++result.logs;
    }
    return result;
  };
  // An uncommitted change of the members may never have taken effect.
  const Completeness before = count_after(committed);
  return before.voters > 0 && !before.certain() ? before : count_after(choice.end.index);
}

}  // namespace etcdpp::recovery
