#include "disputes.h"

#include <map>
#include <set>

#include <etcdpp/inspect/database/hash_of_file.h>

namespace etcdpp::recovery {

namespace {

/// Databases by their hash at one revision.
using Parties = std::map<std::uint32_t, std::vector<DatabaseFacts*>>;

void dispute_minorities(const Parties& parties) {
  std::size_t all = 0;
  for (const auto& [hash, party] : parties) all += party.size();
  for (const auto& [hash, party] : parties)
    for (DatabaseFacts* database : party) database->disputed |= 2 * party.size() <= all;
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
  for (const std::int64_t revision : last_revisions) {
    std::map<std::int64_t, Parties> by_compaction;
    for (DatabaseFacts* database : sound) {
      if (database->state.revision < revision) continue;
      const bool last = database->state.revision == revision;
      const auto hash = inspect::database::hash_of_file(env, database->path, last ? 0 : revision, progress);
      if (!hash || (!last && hash->revision != revision)) continue;  // it does not have this revision any more
      if (last) database->hash = hash->hash;
      by_compaction[hash->compact_revision][hash->hash].push_back(database);
    }
    for (const auto& [compacted, parties] : by_compaction) dispute_minorities(parties);
  }
  progress.clear();
}

}  // namespace etcdpp::recovery
