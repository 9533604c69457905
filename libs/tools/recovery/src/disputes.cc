#include "disputes.h"

#include <algorithm>
#include <map>
#include <set>

#include <etcdpp/inspect/database/hash_of_file.h>

namespace etcdpp::recovery {

namespace {

/// Databases by their hash at one revision.
using Parties = std::map<std::uint32_t, std::vector<DatabaseFacts*>>;

/// If one party is a majority, the others are added to `outvoted`.
void dispute_minorities(const Parties& parties, std::set<const DatabaseFacts*>& outvoted) {
  std::size_t all = 0, largest = 0;
  for (const auto& [hash, party] : parties) {
    all += party.size();
    largest = std::max(largest, party.size());
  }
  for (const auto& [hash, party] : parties) {
    if (2 * party.size() > all) continue;
    for (DatabaseFacts* database : party) database->disputed = true;
    if (2 * largest > all) outvoted.insert(party.begin(), party.end());
  }
}

}  // namespace

void find_disputes(base::Env& env, std::vector<MemberFiles>& members, base::ProgressBar& progress) {
  std::vector<DatabaseFacts*> sound;
  std::set<std::int64_t> last_revisions;
  for (MemberFiles& member : members) {
    for (DatabaseFacts& database : member.databases) {
      if (!database.state.damage.empty()) continue;
      sound.push_back(&database);
      last_revisions.insert(database.state.revision);
    }
  }
  std::set<const DatabaseFacts*> outvoted;  // they have no say about later revisions
  for (const DatabaseFacts* database : sound)
    if (database->disputed) outvoted.insert(database);
  for (const std::int64_t revision : last_revisions) {
    std::map<std::int64_t, Parties> by_compaction;
    for (DatabaseFacts* database : sound) {
      if (database->state.revision < revision) continue;
      const bool last = database->state.revision == revision;
      const auto hash = inspect::database::hash_of_file(env, database->path, last ? 0 : revision, progress);
      if (!hash || (!last && hash->revision != revision)) continue;  // it does not have this revision any more
      if (last) database->hash = hash->hash;
      if (!outvoted.contains(database)) by_compaction[hash->compact_revision][hash->hash].push_back(database);
    }
    for (const auto& [compacted, parties] : by_compaction) dispute_minorities(parties, outvoted);
  }
  progress.clear();
}

}  // namespace etcdpp::recovery
