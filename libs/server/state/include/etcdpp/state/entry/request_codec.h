#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/wal/record.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

/// The user who sent a request. It is part of the entry, so that every member comes to the same decision about
/// permissions.
struct RequestHeader {
  std::uint64_t id = 0;
  std::string_view username{};
  std::uint64_t auth_revision = 0;
  /// The leader revokes an expired lease. The entry then repeats `id` in InternalRaftRequest.ID, which etcd accepts but
  /// never sets, so that a history can tell the expiry from a client's revocation.
  bool lease_expired = false;
};

/// The field numbers of etcdserverpb.InternalRaftRequest.
enum class RequestField : std::uint32_t {
  kRange = 3,
  kPut = 4,
  kDeleteRange = 5,
  kTxn = 6,
  kCompaction = 7,
  kLeaseGrant = 8,
  kLeaseRevoke = 9,
  kAlarm = 10,
  kLeaseCheckpoint = 11,
  kHeader = 100,
  kAuthEnable = 1000,
  kAuthDisable = 1011,
  kAuthenticate = 1012,
  kAuthUserAdd = 1100,
  kAuthUserDelete = 1101,
  kAuthUserChangePassword = 1103,
  kAuthUserGrantRole = 1104,
  kAuthUserRevokeRole = 1105,
  kAuthRoleAdd = 1200,
  kAuthRoleDelete = 1201,
  kAuthRoleGrantPermission = 1203,
  kAuthRoleRevokePermission = 1204,
  kClusterVersionSet = 1300,
  kClusterMemberAttrSet = 1301,
  kDowngradeInfoSet = 1302,
};

/// Encodes an InternalRaftRequest with one request and its header, in the order of the fields. The bytes of the request
/// are copied once, unchanged, into the buffer for the log and the other members.
base::SharedBytes encode_request(RequestField field, std::string_view request, const RequestHeader& header);

/// The limit for nested transactions, including the outermost one. A deeper one from a client gets the error about too
/// many operations, because checking, applying and answering it are recursive. etcd's only limit is --max-txn-ops.
inline constexpr std::size_t kMaxTxnDepth = 512;
/// The same limit as a number of nested messages. Each transaction contains an operation, which contains the next
/// transaction or finally a put.
inline constexpr std::size_t kMaxRequestDepth = 2 * kMaxTxnDepth + 1;

/// The effective limit for --max-request-bytes. An entry must fit into a record of the log, together with the record's
/// own fields. A larger one could be written, but no start could read it.
inline constexpr std::uint64_t kLargestEntry = wal::kMaxRecordSize - 4096;
constexpr std::size_t effective_max_request_bytes(std::uint64_t configured) {
  return static_cast<std::size_t>(configured < kLargestEntry ? configured : kLargestEntry);
}

}  // namespace etcdpp::server
