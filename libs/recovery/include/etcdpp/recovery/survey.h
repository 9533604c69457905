#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/database/files.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::recovery {

/// The place of an entry. Of two logs, raft's election prefers the one whose last entry has the higher place.
struct Place {
  raft::Term term = 0;
  raft::Index index = 0;
  auto operator<=>(const Place&) const = default;
};

/// Entries that follow each other and have one term.
struct TermRun {
  raft::Index first = 0;
  raft::Index last = 0;
  raft::Term term = 0;
  /// The CRC-32C of each entry's data, as far as they are known.
  std::vector<std::uint32_t> checksums{};
};

/// A change of the cluster's members, as the log has it.
struct MemberChange {
  Place place;
  raft::ConfChangeType type = raft::ConfChangeType::kAddNode;
  std::uint64_t member_id = 0;
};

/// A summary of the log of one member. Its entries are not held in memory.
struct LogFacts {
  /// The log directory, or the copy that was salvaged from it.
  std::string path;
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  /// In the order of their indices, without those that were overwritten. Where entries are missing, there is a gap.
  std::vector<TermRun> runs;
  std::vector<MemberChange> changes;
  /// The highest index that this member knew to be committed. Later entries may have been acknowledged as well.
  raft::Index commit = 0;
  /// The log was written by `snapshot restore`. It begins with entry 1, but does not contain the keys of that snapshot.
  bool restored = false;
  /// Only some of its segments were read, so a later one may have replaced the entries behind `commit`.
  bool partial = false;
  /// A description of the damage, or empty if the log is as a stopped member leaves it.
  std::string damage;

  std::optional<Place> end() const;
  /// The term of an entry, or 0 if the log does not have it.
  raft::Term term_of(raft::Index index) const;
  /// The lowest index from which the log has all entries up to `index`.
  raft::Index unbroken_from(raft::Index index) const;
};

/// A database in the directory of a member: its own one, or one that it has received from the leader.
struct DatabaseFacts {
  std::string path;
  inspect::database::FileState state;
  /// What HashKV answers at the last revision. survey() computes it for sound databases.
  std::optional<std::uint32_t> hash{};
  /// Another database has other keys at the same revision, and no majority of them agrees with this one.
  bool disputed = false;
  Place place() const { return {state.term, state.consistent_index}; }
};

/// What is in the data directory of one member.
struct MemberFiles {
  std::string directory;
  std::optional<LogFacts> log;
  std::vector<DatabaseFacts> databases;
  /// What cannot be read at all, in whole sentences.
  std::vector<std::string> unreadable;

  /// 0 if the files do not tell it.
  std::uint64_t member_id() const;
  std::uint64_t cluster_id() const;
  /// The database that has applied the most entries, or null.
  const DatabaseFacts* newest_database() const;
};

/// Looks at the data directories of stopped members, of etcd or etcdpp, in any state of damage. `etcdppctl recover` begins with this.
///
/// The directories are not changed. What can be read of a damaged log is copied into the directory `scratch`, which the caller has
/// created and removes. Memory: four bytes for each entry, and the key index of one database. Threads: one.
/// Errors: kRunning if a member uses a directory, kNoData if a directory has neither a log nor a database, kOtherCluster if two of the
/// directories belong to different clusters, or to two that have begun with the same snapshot. The message names the directories.
base::Result<std::vector<MemberFiles>> survey(base::Env& env, const std::vector<std::string>& directories, const std::string& scratch, base::ProgressBar& progress);

/// Checks that all files belong to one cluster. The result of survey() has already passed this check.
base::Result<> check_one_cluster(const std::vector<MemberFiles>& members);

}  // namespace etcdpp::recovery
