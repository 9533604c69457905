#pragma once

#include <cstdint>
#include <string_view>

#include <etcdpp/state/errc.h>

namespace etcdpp::server {

/// How much a member can still write, from the best case to the worst (docs/operations/space.md). The numbers are sent
/// to peers and exported as a metric, so they must not change.
enum class DiskSpace : std::uint8_t {
  kEnough = 0,
  /// The file system is full, but puts still fit into space that the files have already allocated.
  kDiskFull = 1,
  /// Only the reserve is left: preallocated space for deletions, compactions and other requests that are not puts.
  kReserve = 2,
  /// The member cannot store any more raft entries.
  kNone = 3,
};

/// Parts of the full-disk error in a Status response. Released versions of etcdppctl search for them, so they must not
/// change.
inline constexpr std::string_view kOwnDiskText = "the disk of this member ";
inline constexpr std::string_view kClusterRefusesText = "so the cluster refuses";
inline constexpr std::string_view kFreeSpaceText = "; free space";

/// What a member can still do, given its own disk space and that of the voters that it is connected to.
struct alignas(8) DiskStatus {
  DiskSpace own = DiskSpace::kEnough;
  /// A quorum of other members has more space, so this member should neither lead nor serve clients.
  bool quorum_has_more = false;
  /// No quorum has space for puts.
  bool refuses_puts = false;
  /// No quorum can store raft entries of any kind.
  bool refuses_writes = false;
  /// The WAL or the database was deleted while the member had it open. This lasts until the process ends.
  bool files_deleted = false;

  /// Whether this member stores no raft entries, and does not vote.
  bool stalled() const { return own == DiskSpace::kNone || files_deleted; }
  bool ready() const { return !quorum_has_more && !stalled(); }
  /// The error for a request that cannot be applied in this state.
  Errc refusal() const { return refuses_writes ? Errc::kDisksFull : local_refusal(); }
  /// The error that sends a client of a stalled member to another one.
  Errc local_refusal() const { return files_deleted ? Errc::kFilesDeleted : Errc::kDiskFull; }
  friend bool operator==(const DiskStatus&, const DiskStatus&) = default;
};

}  // namespace etcdpp::server
