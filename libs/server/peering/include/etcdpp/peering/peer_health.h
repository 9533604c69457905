#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/raft/types.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

class Member;

/// What a member reports at `GET /etcdpp/repair`, so that its peers can plan their repairs
/// (docs/formats/peer-requests.md).
struct PeerHealth {
  enum class Files { kNoResponse, kSound, kDamaged, kRefilling };
  struct Details {
    /// It can store new entries. Corruption in old data does not prevent that.
    bool can_vote = false;
    /// Nothing is known to be wrong with its database, so it could send a snapshot.
    bool can_donate = false;
    /// It has just read its whole database without an error.
    bool verified = false;
    /// It is about to stop for a repair.
    bool claims_turn = false;
    /// It is the leader and has applied an entry of its term, so its membership is current.
    bool leads = false;
    raft::Index applied = 0;
    /// The last entry of its Raft log.
    raft::Term last_term = 0;
    raft::Index last_index = 0;
    /// The estimated size of a copy of its database.
    std::uint64_t database_bytes = 0;
    /// Its database has grown beyond its quota. Releases before 0.4.0 do not tell that.
    bool exceeds_quota = false;
    friend bool operator==(const Details&, const Details&) = default;
  };

  Files files = Files::kNoResponse;
  /// etcd and older releases report no details.
  std::optional<Details> details{};
  /// The membership as this peer knows it, which may be outdated.
  std::vector<MemberRecord> members{};
  /// The peer's ID. Only choose_donor() needs it.
  raft::NodeId id = raft::kNone;

  bool can_donate() const { return details ? details->can_donate : files == Files::kSound; }
};

/// Describes a running member. The caller adds what only it knows: `verified`, `claims_turn`, and whether corruption
/// rules out `can_donate`. Call it in the Raft loop.
PeerHealth health_of(Member& member);
/// See Details::database_bytes. Threads: any.
std::uint64_t database_copy_bytes(Member& member);

/// The value of the header `X-Etcdpp-Health`. Decoding skips unknown fields, and returns nothing if one of
/// release 0.3.0 is missing or malformed.
std::string encode_health(const PeerHealth::Details& details);
std::optional<PeerHealth::Details> decode_health(std::string_view text);

}  // namespace etcdpp::server
