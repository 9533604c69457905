#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/recovery/survey.h>

namespace etcdpp::recovery {

/// Entries that one member's log contributes.
struct LogPart {
  std::size_t member = 0;  ///< index in the survey
  raft::Index first = 0;
  raft::Index last = 0;
};

/// A database of the survey.
struct DatabaseChoice {
  std::size_t member = 0;
  std::size_t database = 0;
};

/// What a cluster can begin with again: a database, and the entries that it has not applied yet.
struct Choice {
  /// The member whose files reach furthest. Its log, or its database, ends at `end`.
  std::size_t member = 0;
  Place end;
  /// Empty if the database is built again from the first entry of the log.
  std::optional<DatabaseChoice> database;
  /// The database is damaged, so only the rows that can be read are used.
  bool salvage = false;
  /// Without a gap, from the first entry after the database to `end`. Empty if the database has applied all of them.
  std::vector<LogPart> parts;
  /// The highest place that any of the files has. If it is above `end`, entries between the two are missing everywhere.
  Place newest;
};

/// Decides from which files a cluster begins again. This is pure: the same survey gives the same choice.
///
/// The log with the last entry wins, as in an election of raft. All its entries count, also those that the member did not know to be
/// committed, because an acknowledged write may be among them. (`--force-new-cluster` would drop them.) If two logs have the same entry,
/// they agree in everything before it. So an entry that one log has lost comes from another one, and any database of the cluster fits if
/// the entries after it are there. Sound databases come first, then the log from its first entry on, then disputed databases, and damaged
/// ones last. If nothing leads to the last entry, the next best end is tried.
/// Errors: kNoData if there is nothing to begin with.
base::Result<Choice> choose(const std::vector<MemberFiles>& members);

/// Whether files are missing that could have an acknowledged write which these do not have.
struct Completeness {
  /// The voters after the last entry. If the voters after the last committed entry have too few logs here, those count instead.
  std::size_t voters = 0;
  /// Of those, the ones whose sound logs are in the survey.
  std::size_t logs = 0;
  /// Every majority that can have acknowledged a write has one of these logs.
  bool certain() const { return voters > 0 && logs + voters / 2 + 1 > voters; }
};
Completeness completeness(const std::vector<MemberFiles>& members, const Choice& choice);

}  // namespace etcdpp::recovery
