#include <etcdpp/client/client.h>

#include <algorithm>
#include <optional>
#include <thread>

#include "connections.h"
#include "retry.h"
#include "stall_watch.h"

namespace etcdpp::client {
namespace {

namespace pb = etcdserverpb;

constexpr std::chrono::hours kLongestLimit{24 * 365 * 10};  // what is added to the clock must not overflow it

std::optional<Clock::time_point> deadline_of(std::optional<std::chrono::milliseconds> timeout) {
  if (!timeout) return std::nullopt;
  return Clock::now() + std::min<std::chrono::milliseconds>(*timeout, kLongestLimit);
}

/// When a stream counts as stalled, if it may be silent for this many of its stall timeouts.
std::optional<StallWatch::Instant> stall_limit(const CallOptions& how, int timeouts) {
  if (!how.stall_timeout) return std::nullopt;
  return std::chrono::steady_clock::now() + timeouts * std::min<std::chrono::milliseconds>(*how.stall_timeout, kLongestLimit);
}

/// Runs one call by the rules of the header: `send` makes one attempt on a connected endpoint.
template <class Send>
base::Result<> run(Connections& connections, const Options& options, CallOptions how, RetryRule rule,
                   const char* method, Send send) {
  const auto deadline = deadline_of(how.timeout);
  unsigned renewals = 0;
  std::size_t refusals = 0;
  if (how.timeout && how.timeout->count() <= 0) return deadline_error();
  for (unsigned attempt = 0;; ++attempt) {
    ETCDPP_TRY(connections.authenticate(options, deadline));
    const auto patience = deadline_of(how.connect_timeout);
    const auto connected = connections.wait_connected(patience && (!deadline || *patience < *deadline) ? patience : deadline);
    if (!connected) {
      connections.warn_unconnected(options, method, attempt, connected.error());
      return connected.error();
    }
    Connection* connection = connected->get();

    grpc::ClientContext context;
    if (deadline) context.set_deadline(*deadline);
    const std::string token = connections.add_metadata(context, how.require_leader);
    const grpc::Status status = send(*connection, context);
    if (status.ok()) return {};

    base::Error error = status_error(status);
    warn(options, connection->endpoint.address, method, attempt, error);
    if (may_renew(options, error) && ++renewals <= kMostRenewals) {
      connections.forget_token(token);
      continue;
    }
    // A frozen member keeps its connection, so the next call would wait for it too.
    if (error.code == StatusCode::kDeadlineExceeded) connections.avoid(*connection);
    const bool again = is_sent_elsewhere(error) ? ++refusals < connections.all.size() : may_retry(rule, error);
    if (!again || attempt + 1 >= options.max_retries) return error;
    connections.avoid(*connection);
    auto wait = connections.retry_wait(attempt + 1, options.retry_wait);
    if (deadline && Clock::now() + wait >= *deadline) return deadline_error();
    std::this_thread::sleep_for(wait);
  }
}

template <class Stub, class Request, class Response>
base::Result<Response> unary(Connections& connections, const Options& options, const CallOptions& how, RetryRule rule,
                             const char* method,
                             grpc::Status (Stub::*call)(grpc::ClientContext*, const Request&, Response*),
                             const Request& request) {
  Response response;
  ETCDPP_TRY(run(connections, options, how, rule, method, [&](Connection& connection, grpc::ClientContext& context) {
    return (std::get<Stub>(connection.stubs).*call)(&context, request, &response);
  }));
  return response;
}

bool writes(const pb::TxnRequest& txn);

bool writes(const google::protobuf::RepeatedPtrField<pb::RequestOp>& ops) {
  return std::any_of(ops.begin(), ops.end(), [](const pb::RequestOp& op) {
    return op.has_request_put() || op.has_request_delete_range() || (op.has_request_txn() && writes(op.request_txn()));
  });
}

bool writes(const pb::TxnRequest& txn) {
  return writes(txn.success()) || writes(txn.failure());
}

}  // namespace

Client::Client(Options options, std::unique_ptr<Connections> connections)
    : options_(std::move(options)), connections_(std::move(connections)) {}

Client::~Client() = default;

base::Result<std::unique_ptr<Client>> Client::open(Options options) {
  ETCDPP_ASSIGN(auto connections, Connections::open(options));
  return std::unique_ptr<Client>(new Client(std::move(options), std::move(connections)));
}

// The unary calls differ in name, messages and rule only.
#define ETCDPP_CLIENT_CALL(function, service, rpc, request_type, response_type, rule)                             \
  base::Result<pb::response_type> Client::function(const pb::request_type& request, CallOptions how) {            \
    return unary(*connections_, options_, how, rule, "/etcdserverpb." #service "/" #rpc, &pb::service::Stub::rpc, \
                 request);                                                                                        \
  }

ETCDPP_CLIENT_CALL(range, KV, Range, RangeRequest, RangeResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(put, KV, Put, PutRequest, PutResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(delete_range, KV, DeleteRange, DeleteRangeRequest, DeleteRangeResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(txn, KV, Txn, TxnRequest, TxnResponse, writes(request) ? RetryRule::kOnce : RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(compact, KV, Compact, CompactionRequest, CompactionResponse, RetryRule::kOnce)

ETCDPP_CLIENT_CALL(lease_grant, Lease, LeaseGrant, LeaseGrantRequest, LeaseGrantResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(lease_revoke, Lease, LeaseRevoke, LeaseRevokeRequest, LeaseRevokeResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(lease_time_to_live, Lease, LeaseTimeToLive, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse,
                   RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(lease_leases, Lease, LeaseLeases, LeaseLeasesRequest, LeaseLeasesResponse, RetryRule::kReadOnly)

ETCDPP_CLIENT_CALL(member_list, Cluster, MemberList, MemberListRequest, MemberListResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(member_add, Cluster, MemberAdd, MemberAddRequest, MemberAddResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(member_remove, Cluster, MemberRemove, MemberRemoveRequest, MemberRemoveResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(member_update, Cluster, MemberUpdate, MemberUpdateRequest, MemberUpdateResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(member_promote, Cluster, MemberPromote, MemberPromoteRequest, MemberPromoteResponse,
                   RetryRule::kOnce)

ETCDPP_CLIENT_CALL(alarm, Maintenance, Alarm, AlarmRequest, AlarmResponse,
                   request.action() == pb::AlarmRequest::GET ? RetryRule::kReadOnly : RetryRule::kOnce)
ETCDPP_CLIENT_CALL(status, Maintenance, Status, StatusRequest, StatusResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(defragment, Maintenance, Defragment, DefragmentRequest, DefragmentResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(hash_kv, Maintenance, HashKV, HashKVRequest, HashKVResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(move_leader, Maintenance, MoveLeader, MoveLeaderRequest, MoveLeaderResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(downgrade, Maintenance, Downgrade, DowngradeRequest, DowngradeResponse,
                   request.action() == pb::DowngradeRequest::VALIDATE ? RetryRule::kReadOnly : RetryRule::kOnce)

ETCDPP_CLIENT_CALL(auth_enable, Auth, AuthEnable, AuthEnableRequest, AuthEnableResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(auth_disable, Auth, AuthDisable, AuthDisableRequest, AuthDisableResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(auth_status, Auth, AuthStatus, AuthStatusRequest, AuthStatusResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(user_add, Auth, UserAdd, AuthUserAddRequest, AuthUserAddResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(user_get, Auth, UserGet, AuthUserGetRequest, AuthUserGetResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(user_list, Auth, UserList, AuthUserListRequest, AuthUserListResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(user_delete, Auth, UserDelete, AuthUserDeleteRequest, AuthUserDeleteResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(user_change_password, Auth, UserChangePassword, AuthUserChangePasswordRequest, AuthUserChangePasswordResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(user_grant_role, Auth, UserGrantRole, AuthUserGrantRoleRequest, AuthUserGrantRoleResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(user_revoke_role, Auth, UserRevokeRole, AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(role_add, Auth, RoleAdd, AuthRoleAddRequest, AuthRoleAddResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(role_get, Auth, RoleGet, AuthRoleGetRequest, AuthRoleGetResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(role_list, Auth, RoleList, AuthRoleListRequest, AuthRoleListResponse, RetryRule::kReadOnly)
ETCDPP_CLIENT_CALL(role_delete, Auth, RoleDelete, AuthRoleDeleteRequest, AuthRoleDeleteResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(role_grant_permission, Auth, RoleGrantPermission, AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse, RetryRule::kOnce)
ETCDPP_CLIENT_CALL(role_revoke_permission, Auth, RoleRevokePermission, AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse, RetryRule::kOnce)

#undef ETCDPP_CLIENT_CALL

base::Result<std::string> Client::log_in(CallOptions how) {
  ETCDPP_TRY(connections_->authenticate(options_, deadline_of(how.timeout)));
  return connections_->token();
}

base::Result<> Client::range_stream(const pb::RangeRequest& request,
                                    const std::function<void(const pb::RangeResponse&)>& chunk, CallOptions how) {
  bool begun = false;
  return run(*connections_, options_, how, RetryRule::kReadOnly, "/etcdserverpb.KV/RangeStream",
             [&](Connection& connection, grpc::ClientContext& context) {
               auto reader = std::get<pb::KV::Stub>(connection.stubs).RangeStream(&context, request);
               pb::RangeStreamResponse response;
               while (reader->Read(&response)) {
                 begun = true;
                 chunk(response.range_response());
               }
               grpc::Status status = reader->Finish();
               if (!status.ok() && begun) return grpc::Status(grpc::StatusCode::ABORTED, status.error_message());
               return status;
             });
}

base::Result<> Client::snapshot(const std::function<base::Result<>(const pb::SnapshotResponse&)>& part, CallOptions how) {
  bool begun = false;
  base::Result<> taken;
  constexpr int kTimeoutsForFirstPart = 5;
  const auto first_part_due = stall_limit(how, kTimeoutsForFirstPart);
  const auto ended = run(*connections_, options_, how, RetryRule::kReadOnly, "/etcdserverpb.Maintenance/Snapshot",
                         [&](Connection& connection, grpc::ClientContext& context) {
                           StallWatch watch(context);
                           watch.allow_until(first_part_due);
                           auto reader = std::get<pb::Maintenance::Stub>(connection.stubs).Snapshot(&context, {});
                           pb::SnapshotResponse response;
                           while (taken && reader->Read(&response)) {
                             begun = true;
                             watch.allow_until(std::nullopt);  // a slow disk of the caller is no stall of the member
                             taken = part(response);
                             watch.allow_until(stall_limit(how, 1));
                           }
                           if (!taken) context.TryCancel();
                           const grpc::Status status = reader->Finish();
                           if (!taken) return grpc::Status::OK;
                           if (!status.ok() && watch.stalled())
                             return grpc::Status(grpc::StatusCode::DEADLINE_EXCEEDED, "the snapshot has stalled: " + connection.endpoint.address + " sends no data");
                           if (!status.ok() && begun) return grpc::Status(grpc::StatusCode::ABORTED, status.error_message());
                           return status;
                         });
  return taken ? ended : taken;
}

base::Result<pb::LeaseKeepAliveResponse> Client::lease_keep_alive_once(const pb::LeaseKeepAliveRequest& request,
                                                                       CallOptions how) {
  pb::LeaseKeepAliveResponse response;
  ETCDPP_TRY(run(*connections_, options_, how, RetryRule::kReadOnly, "/etcdserverpb.Lease/LeaseKeepAlive",
                 [&](Connection& connection, grpc::ClientContext& context) {
                   auto stream = std::get<pb::Lease::Stub>(connection.stubs).LeaseKeepAlive(&context);
                   const bool answered = stream->Write(request) && stream->Read(&response);
                   stream->WritesDone();
                   if (answered) context.TryCancel();
                   grpc::Status status = stream->Finish();
                   if (answered) return grpc::Status::OK;
                   if (status.ok())
                     return grpc::Status(grpc::StatusCode::UNAVAILABLE, "stream ended without an answer");
                   return status;
                 }));
  return response;
}

}  // namespace etcdpp::client
