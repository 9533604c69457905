#pragma once

#include <cstdint>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

/// How much a member can still write, from the best case to the worst (docs/operations/space.md). Members tell each
/// other these numbers.
enum class Room : std::uint8_t {
  kEnough = 0,
  /// A disk has no free space, but the member's files have room for puts.
  kDiskFull = 1,
  /// Only the reserve is left. It is meant for everything but puts.
  kReserve = 2,
  /// The member takes no more entries.
  kNone = 3,
};

/// What follows for one member from its own Room and from that of the others. Only the voters that it reaches count.
struct alignas(4) RoomFacts {
  Room own = Room::kEnough;
  /// A majority has more room. This member should neither lead nor get clients.
  bool others_have_more = false;
  /// No majority has more than its reserve.
  bool refuses_puts = false;
  /// No majority takes entries.
  bool stands_still = false;

  bool stalled() const { return own == Room::kNone; }
  bool ready() const { return !others_have_more && !stalled(); }
  /// The answer to a request that could not be applied now.
  Errc refusal() const { return stands_still ? Errc::kDisksFull : Errc::kDiskFull; }
  friend bool operator==(const RoomFacts&, const RoomFacts&) = default;
};

}  // namespace etcdpp::server
