#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::repair {

/// The values of --self-repair.
enum class Mode { kOff, kRefill, kReplace };

enum class Action {
  kNone,        ///< Nothing is damaged.
  kRefuse,      ///< The operator must act.
  kReplay,      ///< The database is made again from the member's own log.
  kRewriteLog,  ///< The log is made again from the database and the intact end of the log.
  kRefill,      ///< Both are set aside, and the leader fills the member again, under a floor.
  kNewId,       ///< The member does not know its promises, so it must not return under its id.
};

/// Why a repair is refused.
enum class Reason {
  kNone,
  kLogDirectoryAbsent,  ///< The directory of the log is not there, is empty, or is not that of the last start.
  kForeignFiles,        ///< The files belong to different members, or etcd's database is among them.
  kForced,              ///< The operator has chosen a way with a flag --force-….
  kOff,
  kOnlyVoter,
  kPromisesUnknown,  ///< It needs a new id, and may not ask for one.
  kTooOften,
  kNoMajority,  ///< The other voter could never be elected without the vote that the floor forbids.
  kNoRoom,
};

/// What is known about a member whose files are in doubt. examine() finds it out.
struct Facts {
  Mode mode = Mode::kRefill;
  /// One of the first three reasons, which forbid any repair.
  Reason obstacle = Reason::kNone;

  bool database_damaged = false;
  bool log_damaged = false;
  bool requested = false;
  bool diverged = false;
  bool restored = false;

  /// Whether another member has a vote, and how many voters there are. The count is 0 if it is not known.
  bool has_other_voters = false;
  std::size_t voters = 0;

  /// The highest term in which the member may have promised anything. Nothing if no file bounds it.
  std::optional<raft::Term> highest_term{};
  /// The term and the index of the last entry that the member had, if the files prove them.
  std::optional<std::pair<raft::Term, raft::Index>> end_of_log{};
  /// The floor of a refill that is not finished.
  std::optional<raft::Floor> floor{};

  /// The log has every entry that made the database.
  bool log_has_history = false;
  /// The hard state and all entries after those of the database can be read.
  bool rest_is_intact = false;

  /// Which repairs have begun within --self-repair-interval.
  bool refilled_recently = false;
  bool replayed_recently = false;
  bool rewrote_recently = false;

  /// Whether new files fit beside the old ones.
  bool room_for_database = true;
  bool room_for_log = true;
};

struct Decision {
  Action action = Action::kNone;
  Reason reason = Reason::kNone;
  /// For kRefill.
  raft::Floor floor{};
  friend bool operator==(const Decision&, const Decision&) = default;
};

/// Chooses the mildest repair that keeps all promises. It is a pure function.
Decision decide(const Facts& facts);

}  // namespace etcdpp::repair
