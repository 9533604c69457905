#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/peering/peer_health.h>
#include <etcdpp/raft/floor.h>
#include <etcdpp/raft/status.h>
#include <etcdpp/repair/decision.h>

namespace etcdpp::server {

/// The rules by which members coordinate their repairs. They are pure functions, which the server and the simulator
/// share. A donor is a voter that can send its database to the member that is being repaired.

/// What a serving member knows when it considers stopping for a repair.
struct RepairSituation {
  raft::NodeId self = raft::kNone;
  bool is_voter = true;
  bool is_refilling = false;
  /// What its next start would do. kRefuse means that it would stay down.
  repair::Action action = repair::Action::kRefill;
  /// Whether it already reported `claims_turn` before it polled the other voters.
  bool claimed_turn = false;
  /// A peer has caught up if it has applied this entry.
  raft::Index recent_index = 0;
  std::map<raft::NodeId, PeerHealth> other_voters{};

  /// The sizes of a new database and a new WAL. The old files are kept, so they free no space.
  std::uint64_t database_bytes = 0;
  std::uint64_t wal_bytes = 0;
  std::uint64_t free_bytes = 0;
  /// Set if the WAL is on another file system.
  std::optional<std::uint64_t> free_wal_bytes{};
};

struct RepairTurn {
  /// Why the member must keep serving, for its log. Empty if it may stop.
  std::string obstacle{};
  /// What to report as `claims_turn` from now on.
  bool claim = false;
  /// Whether the next poll should ask the peers to verify their databases.
  bool verify_donors = false;
};

/// Decides whether a serving member may stop. Call it after each poll of the other voters.
///
/// The voters that have caught up must form a quorum without the member, the new files must fit on its disks, and a
/// repair that needs a donor must have a verified one. Only then does the member claim the turn, so a repair that is
/// blocked delays no other. It may stop if a later poll shows no other claim. Of two members that count on each other,
/// at least one therefore sees the other's claim, and the higher ID yields.
RepairTurn decide_turn(const RepairSituation& situation);

/// Whether the responses prove that `self` was removed from the cluster. That takes the leader, or a quorum of the
/// `voters` that it last knew, because a lagging peer may not have applied its addition yet.
bool proves_removal(const std::vector<PeerHealth>& peers, raft::NodeId self, std::size_t voters);

/// Returns the most up-to-date peer that could refill `self`, which cannot start on its files, or null. A leader must
/// be electable once those files are set aside: either the other voters that respond form a quorum, or the peer's Raft
/// log reaches `floor`, so that `self` can vote for it.
const PeerHealth* choose_donor(const std::vector<PeerHealth>& peers, raft::NodeId self, const raft::Floor& floor);

/// Returns the voter that should take over from a leader that cannot read its database, or kNone. It is the next
/// replicating follower in the cyclic order of IDs. Always choosing the best follower would let two damaged members
/// pass the leadership back and forth.
raft::NodeId next_donor(const raft::Status& leader);

}  // namespace etcdpp::server
