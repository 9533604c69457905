#include <etcdpp/recovery/choice.h>

#include <algorithm>

#include <etcdpp/recovery/errc.h>

#include "chain.h"

namespace etcdpp::recovery {

namespace {

enum class Condition { kSound, kDisputed, kDamaged, kDamagedAndDisputed };
/// Whether a database has the history of the log that continues it.
enum class Origin { kOwn, kBorrowed };

Condition condition_of(const DatabaseFacts& database) {
  if (!database.state.damage.empty()) return database.disputed ? Condition::kDamagedAndDisputed : Condition::kDamaged;
  return database.disputed ? Condition::kDisputed : Condition::kSound;
}

/// The best database in this condition from which the end can be reached.
std::optional<Choice> begin_with_database(const std::vector<MemberFiles>& members, const End& end, const Chain& chain, Condition condition, Origin origin = Origin::kOwn) {
  std::optional<Choice> best;
  Place best_place;
  for (std::size_t member = 0; member < members.size(); ++member) {
    const bool borrowed = members[member].history != members[end.member].history;
    if (borrowed != (origin == Origin::kBorrowed) || (borrowed && members[member].history == MemberFiles::kBlank)) continue;
    for (std::size_t i = 0; i < members[member].databases.size(); ++i) {
      const DatabaseFacts& database = members[member].databases[i];
      const Place place = database.place();
      if (condition_of(database) != condition || (place != end.place && !chain.continues(place))) continue;
      if (best && (place < best_place || (place == best_place && member != end.member))) continue;
      best_place = place;
      best = Choice{.member = end.member, .end = end.place, .database = DatabaseChoice{member, i}, .salvage = !database.state.damage.empty(),
                    .parts = place == end.place ? std::vector<LogPart>() : chain.after(place.index), .newest = {}, .borrowed = borrowed};
    }
  }
  return best;
}

std::optional<Choice> begin_with_log(const std::vector<MemberFiles>& members, const End& end, const Chain& chain) {
  if (chain.empty() || chain.first() != 1 || chain.oldest().restored) return std::nullopt;
  // Damage may have taken the sign of the restore from this log.
  const auto was_restored = [&](const MemberFiles& files) { return files.history == members[end.member].history && files.log && files.log->begins_with_restore(); };
  if (!chain.oldest().damage.empty() && std::ranges::any_of(members, was_restored)) return std::nullopt;
  return Choice{.member = end.member, .end = end.place, .database = {}, .salvage = false, .parts = chain.after(0), .newest = {}};
}

}  // namespace

base::Result<Choice> choose(const std::vector<MemberFiles>& members) {
  const std::vector<End> ends = possible_ends(members);
  for (const End& end : ends) {
    const Chain chain(members, end.member, end.place);
    std::optional<Choice> choice = begin_with_database(members, end, chain, Condition::kSound);
    if (!choice) choice = begin_with_log(members, end, chain);
    if (!choice) choice = begin_with_database(members, end, chain, Condition::kDisputed);
    if (!choice) choice = begin_with_database(members, end, chain, Condition::kSound, Origin::kBorrowed);
    for (const Origin origin : {Origin::kOwn, Origin::kBorrowed})
      for (const Condition condition : {Condition::kDamaged, Condition::kDamagedAndDisputed})
        if (!choice) choice = begin_with_database(members, end, chain, condition, origin);
    if (!choice) continue;
    choice->newest = ends.front().place;
    return *std::move(choice);
  }
  std::string names;
  for (const MemberFiles& member : members) names += (names.empty() ? "" : ", ") + member.directory;
  return base::Error(Errc::kNoData, names + ": there is no database, and no log that begins with the first entry; add the directory of another member, or restore a snapshot");
}

}  // namespace etcdpp::recovery
