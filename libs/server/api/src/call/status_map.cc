#include <etcdpp/api/call/status_map.h>

#include <optional>
#include <string>
#include <system_error>

#include <etcdpp/auth/errc.h>
#include <etcdpp/base/error_category.h>
#include <etcdpp/base/wire_texts.h>
#include <etcdpp/lease/errc.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

namespace {

using net::StatusCode;

StatusCode code_of(Errc e) {
  switch (e) {
    case Errc::kEmptyKey:
    case Errc::kKeyNotFound:
    case Errc::kValueProvided:
    case Errc::kLeaseProvided:
    case Errc::kTooManyOperations:
    case Errc::kDuplicateKey:
    case Errc::kInvalidSortOption:
    case Errc::kInvalidClientApiVersion:
    case Errc::kBadMemberUrls:
    case Errc::kDowngradeFormat:
    case Errc::kDowngradeTarget:
    case Errc::kRequestTooLarge: return StatusCode::kInvalidArgument;
    case Errc::kNoSpace:
    case Errc::kDisksFull:
    case Errc::kAnswerTooLarge: return StatusCode::kResourceExhausted;
    case Errc::kAnswerUnreadable:
    case Errc::kCorrupt: return StatusCode::kDataLoss;
    case Errc::kNotEnoughStarted:
    case Errc::kTimeoutLeaderTransfer:
    case Errc::kTooManyRequests: return StatusCode::kUnknown;  // etcd's clients expect this code
    case Errc::kNoLeader:
    case Errc::kLeaderChanged:
    case Errc::kStopped:
    case Errc::kTimeout:
    case Errc::kTimeoutLeaderLost:
    case Errc::kTimeoutConnectionLost:
    case Errc::kUnhealthyCluster:
    case Errc::kDiverged:
    case Errc::kRefilling:
    case Errc::kDiskFull:
    case Errc::kFilesDeleted:
    case Errc::kTimeoutWaitingForApply: return StatusCode::kUnavailable;
    case Errc::kNotLeader:
    case Errc::kNotSupportedForLearner:
    case Errc::kMembershipIdExists:
    case Errc::kMembershipPeerUrlExists:
    case Errc::kMembershipNotLearner:
    case Errc::kMembershipTooManyLearners:
    case Errc::kLearnerNotReady:
    case Errc::kBadTransferee:
    case Errc::kNoClusterVersion:
    case Errc::kDowngradeUnderway: return StatusCode::kFailedPrecondition;
    case Errc::kContextDeadline: return StatusCode::kDeadlineExceeded;
    case Errc::kContextCanceled: return StatusCode::kCancelled;
    case Errc::kMemberNotFound:
    case Errc::kMembershipIdRemoved:
    case Errc::kMembershipIdNotFound: return StatusCode::kNotFound;
    case Errc::kRangeStreamSortOrder:
    case Errc::kRangeStreamRevisionFilter: return StatusCode::kUnimplemented;
    case Errc::kUnknownMethod:
    case Errc::kMalformedEntry:
    case Errc::kRemovedMember:
    case Errc::kCannotJoin:
    case Errc::kNoStack:
    case Errc::kBadSnapshot:
    case Errc::kSnapshotUnderway:
    case Errc::kBadDataDirectory: return StatusCode::kUnknown;
  }
  return StatusCode::kUnknown;
}

StatusCode code_of(auth::Errc e) {
  switch (e) {
    case auth::Errc::kUserEmpty:
    case auth::Errc::kRoleEmpty:
    case auth::Errc::kPermissionNotGiven:
    case auth::Errc::kOldRevision:
    case auth::Errc::kInvalidManagement:
    case auth::Errc::kAuthenticationFailed: return StatusCode::kInvalidArgument;
    case auth::Errc::kUserNotFound:
    case auth::Errc::kUserAlreadyExists:
    case auth::Errc::kRoleNotFound:
    case auth::Errc::kRoleAlreadyExists:
    case auth::Errc::kRoleNotGranted:
    case auth::Errc::kPermissionNotGranted:
    case auth::Errc::kRootUserMissing:
    case auth::Errc::kRootRoleMissing:
    case auth::Errc::kNotEnabled: return StatusCode::kFailedPrecondition;
    case auth::Errc::kPermissionDenied: return StatusCode::kPermissionDenied;
    case auth::Errc::kInvalidToken: return StatusCode::kUnauthenticated;
    case auth::Errc::kNoPasswordUser: break;
  }
  return StatusCode::kUnknown;
}

/// Other members and the log know these errors by other texts than clients.
std::string text_of(Errc e) {
  switch (e) {
    case Errc::kMembershipIdRemoved:
    case Errc::kMembershipIdNotFound: return make_error_code(Errc::kMemberNotFound).message();
    case Errc::kMembershipIdExists: return "etcdserver: member ID already exist";
    case Errc::kMembershipPeerUrlExists: return "etcdserver: Peer URLs already exists";
    case Errc::kMembershipNotLearner: return "etcdserver: can only promote a learner member";
    case Errc::kMembershipTooManyLearners: return "etcdserver: too many learner members in cluster";
    default: return make_error_code(e).message();
  }
}

/// The status for errors of other libraries, as clients know it.
std::optional<net::Status> status_of_library(const base::Error& error) {
  if (error.code == mvcc::Errc::kCompacted || error.code == mvcc::Errc::kFutureRevision)
    return net::Status{StatusCode::kOutOfRange, "etcdserver: " + error.code.message()};
  // Clients repeat a read that is answered so.
  if (error.code == mvcc::Errc::kReplaced) return net::Status{StatusCode::kUnavailable, "etcdserver: " + error.code.message()};
  if (error.code == mvcc::Errc::kNoRevisionLeft) return net::Status{StatusCode::kResourceExhausted, "etcdserver: " + error.code.message()};
  if (error.code == lease::Errc::kNotFound) return net::Status{StatusCode::kNotFound, "etcdserver: requested lease not found"};
  if (error.code == lease::Errc::kAlreadyExists)
    return net::Status{StatusCode::kFailedPrecondition, "etcdserver: lease already exists"};
  if (error.code == lease::Errc::kTtlTooLarge) return net::Status{StatusCode::kOutOfRange, "etcdserver: too large lease TTL"};
  if (error.code == lease::Errc::kNotPrimary) return net::Status{StatusCode::kUnknown, "not a primary lessor"};
  if (error.code == raft::Errc::kStopped) return net::Status{StatusCode::kUnavailable, make_error_code(Errc::kStopped).message()};
  return std::nullopt;
}

/// The codes of errors that came as a status. Their context is its message.
std::string status_message(int code) { return std::string(net::status_code_name(static_cast<StatusCode>(code))); }

const std::error_category& status_category() {
  static const base::ErrorCategory category("grpc", status_message);
  return category;
}

}  // namespace

base::Error error_of(const net::Status& status) { return {std::error_code(static_cast<int>(status.code), status_category()), status.message}; }

net::Status status_of(const base::Error& error) {
  if (error.code.category() == status_category()) return {static_cast<StatusCode>(error.code.value()), error.context};
  if (error.code.category() == make_error_code(Errc::kStopped).category()) {
    const Errc code = static_cast<Errc>(error.code.value());
    return {code_of(code), code == Errc::kAnswerUnreadable ? error.message() : text_of(code)};
  }
  if (error.code.category() == make_error_code(auth::Errc::kUserEmpty).category())
    return {code_of(static_cast<auth::Errc>(error.code.value())), error.code.message()};
  if (auto status = status_of_library(error)) return *std::move(status);
  // etcd's clients repeat such a read at another member.
  if (is_database_fault(error))
    return {StatusCode::kUnavailable, std::string(base::wire_texts::kPrefix) + base::wire_texts::kCorruptRead + "; ask another member: " + error.context};
  return {net::StatusCode::kUnknown, error.message()};
}

}  // namespace etcdpp::server
