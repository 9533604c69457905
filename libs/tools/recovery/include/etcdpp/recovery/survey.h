#pragma once

#include <compare>
#include <cstddef>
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
  /// A start with --force-new-cluster has written it, so no other member has agreed.
  bool forced = false;
};

/// The entry with which a member announces itself after each start.
struct Announcement {
  Place place;
  std::uint64_t member_id = 0;
};

/// The indices from `first` to `last`.
struct IndexRange {
  raft::Index first = 0;
  raft::Index last = 0;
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
  std::vector<Announcement> announcements{};
  /// Wherever entries were overwritten, the first of the old ones.
  std::vector<Place> replaced{};
  /// Entries before a gap that were not committed when the gap began. A later `commit` says nothing about them.
  std::vector<IndexRange> unconfirmed{};
  /// The term in which the owner of this log first followed another member or got an entry. 0 if the log does not tell it.
  raft::Term first_term = 0;
  /// No record is damaged, but the preallocated zeros after the last one are missing. Later records may be missing too.
  bool may_be_cut = false;
  /// The verdict of waldump, "torn tail" or "hidden data", if a crash can have left `damage`. Otherwise it is empty.
  std::string left_by_crash{};

  /// For a log with `damage`: "is damaged: …", or "ends as after a crash (torn tail): …".
  std::string damage_text() const { return (left_by_crash.empty() ? "is damaged: " : "ends as after a crash (" + left_by_crash + "): ") + damage; }
  std::optional<Place> end() const;
  /// The checksum of an entry's data. It is 0 if the entry is missing, empty, or names a founding member: these tell no two clusters apart.
  std::uint32_t checksum_of(raft::Index index) const;
  /// Whether the log still has its first entries, and shows that `snapshot restore` has written them.
  bool begins_with_restore() const;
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
  /// The first history of find_lineage() that has this directory, or kBlank. Only survey() and survey_histories() set it.
  std::size_t history = 0;
  /// The member has found its data different from those of a majority. Its log is good, and its databases count as disputed.
  bool diverged = false;
  /// The member is being refilled, so its log lacks entries that it has acknowledged.
  bool refilling = false;
  /// The member has repaired itself at some time. Its log began anew then, but it has kept its promises.
  bool repaired = false;
  /// These are files that a repair has set aside. Their member may have acknowledged more since.
  bool set_aside = false;
  /// The `history` of a directory that has no key and no request of anybody. A member leaves it when it is started on an empty volume.
  static constexpr std::size_t kBlank = ~std::size_t{0};

  /// The highest place in the log and the databases.
  Place reach() const;
  /// 0 if the files do not tell it.
  std::uint64_t member_id() const;
  std::uint64_t cluster_id() const;
  /// The database that has applied the most entries, or null.
  const DatabaseFacts* newest_database() const;
};

/// Looks at the data directories of stopped members, of etcd or etcdpp, in any state of damage. `etcdppctl recover` begins with this.
///
/// If a member is being refilled or has damage, what its repairs have set aside is added, after all of `directories`.
/// The directories are not changed. What can be read of a damaged log is copied into the directory `scratch`, which the caller has
/// created and removes. Memory: four bytes for each entry, and the key index of one database. Threads: one.
/// Errors: kRunning if a member uses a directory, kNoData if a directory has neither a log nor a database, kOtherCluster if two of the
/// directories belong to different clusters, or to two with the same ids (check_one_cluster). The message names the directories.
base::Result<std::vector<MemberFiles>> survey(base::Env& env, const std::vector<std::string>& directories, const std::string& scratch, base::ProgressBar& progress);

/// The same, but directories that contradict each other are no error. find_lineage() tells them apart.
base::Result<std::vector<MemberFiles>> survey_histories(base::Env& env, const std::vector<std::string>& directories, const std::string& scratch, base::ProgressBar& progress);

/// Checks that all files have the ids of one cluster, and that no two of them contradict each other (see lineage.h). The result of
/// survey() has already passed this check. It does not prove that they have one history: doubts_about_history() tells that.
base::Result<> check_one_cluster(const std::vector<MemberFiles>& members);

}  // namespace etcdpp::recovery
