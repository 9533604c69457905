#pragma once

#include <cstdint>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

/// How much a member can still write, from the best case to the worst (docs/operations/space.md). Members tell each
/// other these numbers.
enum class DiskSpace : std::uint8_t {
  kEnough = 0,
  /// A disk has no free space, but the member's files have room for puts.
  kDiskFull = 1,
  /// Only the reserve is left. It is meant for everything but puts.
  kReserve = 2,
  /// The member takes no more entries.
  kNone = 3,
};

/// What follows for one member from its own DiskSpace and from that of the others. Only the voters that it reaches
/// count.
struct alignas(4) DiskStatus {
  DiskSpace own = DiskSpace::kEnough;
  /// A majority has more room. This member should neither lead nor get clients.
  bool quorum_has_more = false;
  /// No majority has more than its reserve.
  bool refuses_puts = false;
  /// No majority takes entries.
  bool refuses_writes = false;

  bool stalled() const { return own == DiskSpace::kNone; }
  bool ready() const { return !quorum_has_more && !stalled(); }
  /// The answer to a request that could not be applied now.
  Errc refusal() const { return refuses_writes ? Errc::kDisksFull : Errc::kDiskFull; }
  friend bool operator==(const DiskStatus&, const DiskStatus&) = default;
};

}  // namespace etcdpp::server
