#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/peering/corruption_checks.h>

namespace etcdpp::server {

/// The two revisions of a store. Members that have applied the same entries have the same position.
struct StorePosition {
  std::int64_t revision = 0;
  std::int64_t compact_revision = 0;
};

/// What a member has found out about its keys and those of the other voters, for `etcdppctl member repair`. The fields
/// are in the order in which they are gathered.
struct KeyDispute {
  std::size_t voters = 0;
  bool is_voter = true;
  /// The comparison of state sums has found a majority against this member. Leases and users count there too.
  bool diverged = false;
  StorePosition before{};
  /// The hash of each other voter at its own current revision.
  PeerHashes current{};
  /// Those of them that had applied every entry that this member had at `before`.
  std::set<raft::NodeId> caught_up{};
  /// The result of common_revision(), and the hashes of the other voters there.
  std::int64_t revision = 0;
  PeerHashes common{};
  /// Set if a linearizable read has confirmed that this member has applied every entry that they had.
  std::optional<StorePosition> after{};
  /// Empty if this member does not have that revision.
  std::optional<mvcc::KeyValueHash> own{};
};

/// The highest revision that a majority of `voters` has reached, or that all of `current` have if they are too few.
std::int64_t common_revision(const PeerHashes& current, std::size_t voters);

struct DisputeVerdict {
  enum class Outcome { kOutvoted, kInMajority, kUndecided };
  Outcome outcome = Outcome::kUndecided;
  /// The evidence, as a clause.
  std::string reason{};
};

/// A member is outvoted if a majority of the voters has equal keys, and its own hash, revision or compact revision
/// differs from theirs by more than lag can explain. This is a pure function.
DisputeVerdict judge_dispute(const KeyDispute& dispute);

}  // namespace etcdpp::server
