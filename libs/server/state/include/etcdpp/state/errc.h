#pragma once

#include <system_error>

#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Why the server has refused a request, or why it failed. The texts are etcd's, because clients compare them
/// (docs/COMPATIBILITY.md). status_map.cc of api has the gRPC status for each.
enum class Errc {
  kEmptyKey = 1,
  kKeyNotFound,
  kValueProvided,
  kLeaseProvided,
  kTooManyOperations,
  kDuplicateKey,
  kInvalidSortOption,
  kInvalidClientApiVersion,
  kRequestTooLarge,
  kNoSpace,
  kCorrupt,
  kTooManyRequests,
  kNoLeader,
  kNotLeader,
  kLeaderChanged,
  kStopped,
  kTimeout,
  kTimeoutLeaderLost,
  kTimeoutConnectionLost,
  kTimeoutWaitingForApply,
  kContextDeadline,
  kContextCanceled,
  kMemberNotFound,
  kNotSupportedForLearner,
  kUnknownMethod,
  kRangeStreamSortOrder,
  kRangeStreamRevisionFilter,
  kMembershipIdRemoved,
  kMembershipIdExists,
  kMembershipPeerUrlExists,
  kMembershipIdNotFound,
  kMembershipNotLearner,
  kMembershipTooManyLearners,
  kBadMemberUrls,
  kNotEnoughStarted,
  kUnhealthyCluster,
  kLearnerNotReady,
  kBadTransferee,
  kTimeoutLeaderTransfer,
  kNoClusterVersion,
  kDowngradeFormat,
  kDowngradeTarget,
  kDowngradeUnderway,
  kRemovedMember,
  kCannotJoin,
  kDiverged,
  kMalformedEntry,
  kBadDataDirectory,
  kBadSnapshot,
  kSnapshotUnderway,
  kNoStack,
  kAnswerTooLarge,
  kAnswerUnreadable,
  kDiskFull,
  kDisksFull,
  kRefilling,
  kFilesDeleted,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::server

template <>
struct std::is_error_code_enum<etcdpp::server::Errc> : std::true_type {};
