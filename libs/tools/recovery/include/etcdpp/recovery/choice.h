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

/// The data from which a cluster is recovered: a database, and the entries that this database has not applied yet.
struct Choice {
  /// The member whose files reach furthest. Its log, or its database, ends at `end`.
  std::size_t member = 0;
  Place end;
  /// Empty if the database is built again from the first entry of the log.
  std::optional<DatabaseChoice> database;
  /// The database is damaged, so its unreadable rows must come from the others (merge.h).
  bool salvage = false;
  /// The entries after the database up to `end`, without a gap. Empty if the database has applied all of them.
  std::vector<LogPart> parts;
  /// The highest place that any of the files has. If it is above `end`, entries between the two are missing everywhere.
  Place newest;
  /// No entry proves that the database and the log have one history. It is used because the log's own history has no sound start.
  bool borrowed = false;
};

/// Decides from which files a cluster begins again. This is pure: the same survey gives the same choice.
///
/// The most up-to-date log wins, as in an election of raft. All its entries count, even those that the member did not know to be
/// committed, because an acknowledged write may be among them. (`--force-new-cluster` would drop them.) If two logs have the same entry,
/// they agree in everything before it. So an entry that one log has lost comes from another one, and any database of the cluster fits if
/// the entries after it are there. The preferred start is a sound database, then a log from entry 1, then a disputed database, then a
/// borrowed one, and last a damaged one. If no start reaches the last entry without a gap, the next best end is tried.
/// The directories must not contradict each other (lineage.h). Blank ones are used only if there are no others.
/// Errors: kNoData if there is nothing to begin with.
base::Result<Choice> choose(const std::vector<MemberFiles>& members);

/// Tells whether an acknowledged write could exist only in logs that are missing from the survey.
struct Completeness {
  /// The number of voters after the last entry, or after the last committed entry if the survey has too few logs of those voters.
  std::size_t voters = 0;
  /// How many of these voters have a witness in the survey: an undamaged log of the chosen history, of which no newer state is known.
  std::size_t logs = 0;
  /// Why an undamaged log is no witness, in whole sentences.
  std::vector<std::string> not_counted{};
  /// Events after which even a majority of the logs may lack a write, in whole sentences: a member lost its data, or was forced to go
  /// on alone.
  std::vector<std::string> breaches{};

  /// Every majority that can have acknowledged a write has one of these logs.
  bool enough() const { return voters > 0 && logs + voters / 2 + 1 > voters; }
  /// Nothing acknowledged is missing, provided that no directory is an older copy of its member's, which files cannot always show.
  bool certain() const { return enough() && breaches.empty(); }
};
Completeness completeness(const std::vector<MemberFiles>& members, const Choice& choice);

}  // namespace etcdpp::recovery
