#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::repair {

/// The values of --self-repair.
enum class Mode { kOff, kRefill, kReplace };

/// What a member does about its files. Every repair keeps the old files (set_aside.h).
enum class Action {
  kNone,        ///< Nothing is damaged.
  kRefuse,      ///< No safe repair is possible or allowed, so the operator must act.
  kReplay,      ///< Rebuild the database from the member's own WAL.
  kRewriteLog,  ///< Write a new WAL from the database and the intact end of the old WAL.
  kRefill,      ///< Start empty with the same id, and get all data from the leader.
  kNewId,       ///< Rejoin with a new id, because no file tells in which terms the member has voted.
};

/// Why a repair is refused.
enum class Reason {
  kNone,
  kFilesMayBeElsewhere,  ///< A disk may be unmounted, or --wal-dir differs from that of the last start.
  kForeignFiles,         ///< The files belong to different members, or etcd's database is among them.
  kForced,               ///< The operator has given --force-new-cluster or --force-truncate-wal.
  kOff,                  ///< --self-repair is off.
  kOnlyVoter,            ///< No other voter exists that could send the data.
  kPromisesUnknown,      ///< The member needs a new id, but --self-repair is not "replace" or it was restored.
  kTooOften,             ///< The member was already refilled within --self-repair-interval.
  kNoMajority,           ///< The only other voter would need this member's vote, which it cannot safely give.
  kNoRoom,               ///< There is not enough disk space for new files beside the old ones.
  kShadow,               ///< The member is a shadow. A refill would raise its term, and so force an election.
  kLogDirectoryAbsent = kFilesMayBeElsewhere,  ///< The former name.
};

/// What examine() has found out about a member's files. In these names, "log" means the WAL.
struct Facts {
  Mode mode = Mode::kRefill;
  /// kFilesMayBeElsewhere, kForeignFiles or kForced if one of them applies. Each forbids every repair.
  Reason obstacle = Reason::kNone;

  bool database_damaged = false;
  bool log_damaged = false;
  /// The operator has run `etcdppctl member repair`.
  bool requested = false;
  /// The database differs from those of a quorum.
  bool diverged = false;
  /// The data directory was restored from a backup.
  bool restored = false;

  bool has_other_voters = false;
  /// The number of voters in the cluster. It is 0 if that is unknown, or if this member is a learner.
  std::size_t voters = 0;

  /// The highest term in which the member may have voted or acknowledged an entry. Empty if no file proves a limit.
  std::optional<raft::Term> highest_term{};
  /// The term and the index of the last entry that the member had, if the files prove them.
  std::optional<std::pair<raft::Term, raft::Index>> end_of_log{};
  /// The voting restriction (raft/floor.h) of an earlier refill that has not finished.
  std::optional<raft::Floor> floor{};

  /// The WAL has every entry that the database has applied, starting with entry 1.
  bool log_has_history = false;
  /// The WAL's hard state, and all entries that the database has not applied yet, can be read.
  bool rest_is_intact = false;

  /// Which repairs have begun within --self-repair-interval.
  bool refilled_recently = false;
  bool replayed_recently = false;
  bool rewrote_recently = false;

  /// Whether there is disk space for new files beside the old ones.
  bool room_for_database = true;
  bool room_for_log = true;

  /// The member runs with --shadow, and is not known to be a voter. The caller of examine() sets this.
  bool shadow = false;
};

struct Decision {
  Action action = Action::kNone;
  Reason reason = Reason::kNone;
  /// For kRefill: the voting restriction that applies until the member has caught up.
  raft::Floor floor{};
  friend bool operator==(const Decision&, const Decision&) = default;
};

/// Chooses the least disruptive repair after which the member can neither vote twice in a term nor help to elect a
/// leader that lacks a committed entry. It is a pure function. The library's README lists the cases.
Decision decide(const Facts& facts);

}  // namespace etcdpp::repair
