#include "auth_service.h"

#include <algorithm>
#include <optional>
#include <string>

#include <etcdpp/base/bytes.h>

#include <authpb/auth.pb.h>

#include "../apply/requests.h"
#include "../errc.h"
#include "../small_buckets.h"

namespace etcdpp::server {

namespace {

namespace pb = etcdserverpb;
using Rows = backend::ReadTransaction;

constexpr std::string_view kRootRole = "root";

/// The user or role with this name. Empty if there is no such row.
template <typename Record>
base::Result<std::optional<Record>> find_record(const Rows& rows, backend::Bucket bucket, const std::string& name) {
  if (name.empty()) return std::optional<Record>();
  ETCDPP_ASSIGN(const auto row, rows.get(bucket, name));
  if (!row) return std::optional<Record>();
  Record record;
  if (!record.ParseFromArray(row->data(), static_cast<int>(row->size())))
    return base::Error(Errc::kBadDataDirectory, "bucket " + std::string(backend::bucket_name(bucket)) + ": row " + base::printable(name) + " cannot be decoded");
  return std::optional<Record>(std::move(record));
}

base::Result<authpb::User> user_of(const Rows& rows, const std::string& name) {
  ETCDPP_ASSIGN(auto user, find_record<authpb::User>(rows, backend::Bucket::kAuthUsers, name));
  if (!user) return base::Error(Errc::kUserNotFound);
  return *std::move(user);
}

base::Result<authpb::Role> role_of(const Rows& rows, const std::string& name) {
  ETCDPP_ASSIGN(auto role, find_record<authpb::Role>(rows, backend::Bucket::kAuthRoles, name));
  if (!role) return base::Error(Errc::kRoleNotFound);
  return *std::move(role);
}

bool has_role(const authpb::User& user, const std::string& role) { return std::ranges::find(user.roles(), role) != user.roles().end(); }

// These methods are about authentication itself.

base::Result<> auth_enable(const pb::AuthEnableRequest&, const Rows&, pb::AuthEnableResponse&) { return base::Error(Errc::kNoUsersAndRoles); }
base::Result<> auth_disable(const pb::AuthDisableRequest&, const Rows&, pb::AuthDisableResponse&) { return {}; }
base::Result<> authenticate(const pb::AuthenticateRequest&, const Rows&, pb::AuthenticateResponse&) { return base::Error(Errc::kAuthNotEnabled); }
base::Result<> auth_status(const pb::AuthStatusRequest&, const Rows& rows, pb::AuthStatusResponse& response) {
  ETCDPP_ASSIGN(const std::uint64_t revision, read_auth_revision(rows));
  response.set_authrevision(revision);
  return {};
}

// These methods are about users. As in etcd, each one first checks the existing rows, and refuses a request that makes
// no sense.

base::Result<> user_add(const pb::AuthUserAddRequest& request, const Rows& rows, pb::AuthUserAddResponse&) {
  if (request.name().empty()) return base::Error(Errc::kUserEmpty);
  ETCDPP_ASSIGN(const auto user, find_record<authpb::User>(rows, backend::Bucket::kAuthUsers, request.name()));
  return base::Error(user ? Errc::kUserAlreadyExists : Errc::kNoUsersAndRoles);
}
base::Result<> user_get(const pb::AuthUserGetRequest& request, const Rows& rows, pb::AuthUserGetResponse& response) {
  ETCDPP_ASSIGN(auto user, user_of(rows, request.name()));
  *response.mutable_roles() = std::move(*user.mutable_roles());
  return {};
}
base::Result<> user_list(const pb::AuthUserListRequest&, const Rows& rows, pb::AuthUserListResponse& response) {
  return rows.scan_bucket(backend::Bucket::kAuthUsers, [&](base::BytesView name, base::BytesView) -> base::Result<> {
    response.add_users(std::string(name));
    return {};
  });
}
base::Result<> user_delete(const pb::AuthUserDeleteRequest& request, const Rows& rows, pb::AuthUserDeleteResponse&) {
  ETCDPP_TRY(user_of(rows, request.name()));
  return base::Error(Errc::kNoUsersAndRoles);
}
base::Result<> user_change_password(const pb::AuthUserChangePasswordRequest& request, const Rows& rows, pb::AuthUserChangePasswordResponse&) {
  ETCDPP_TRY(user_of(rows, request.name()));
  return base::Error(Errc::kNoUsersAndRoles);
}
base::Result<> user_grant_role(const pb::AuthUserGrantRoleRequest& request, const Rows& rows, pb::AuthUserGrantRoleResponse&) {
  ETCDPP_ASSIGN(const authpb::User user, user_of(rows, request.user()));
  if (request.role() != kRootRole) ETCDPP_TRY(role_of(rows, request.role()));
  if (has_role(user, request.role())) return {};
  return base::Error(Errc::kNoUsersAndRoles);
}
base::Result<> user_revoke_role(const pb::AuthUserRevokeRoleRequest& request, const Rows& rows, pb::AuthUserRevokeRoleResponse&) {
  ETCDPP_ASSIGN(const authpb::User user, user_of(rows, request.name()));
  return base::Error(has_role(user, request.role()) ? Errc::kNoUsersAndRoles : Errc::kRoleNotGranted);
}

// These methods are about roles.

base::Result<> role_add(const pb::AuthRoleAddRequest& request, const Rows& rows, pb::AuthRoleAddResponse&) {
  if (request.name().empty()) return base::Error(Errc::kRoleEmpty);
  ETCDPP_ASSIGN(const auto role, find_record<authpb::Role>(rows, backend::Bucket::kAuthRoles, request.name()));
  return base::Error(role ? Errc::kRoleAlreadyExists : Errc::kNoUsersAndRoles);
}
base::Result<> role_get(const pb::AuthRoleGetRequest& request, const Rows& rows, pb::AuthRoleGetResponse& response) {
  ETCDPP_ASSIGN(auto role, role_of(rows, request.role()));
  if (request.role() != kRootRole) {
    *response.mutable_perm() = std::move(*role.mutable_keypermission());
    return {};
  }
  // The role root may do everything, whatever its row contains.
  authpb::Permission& all = *response.add_perm();
  all.set_permtype(authpb::Permission::READWRITE);
  all.set_range_end(std::string(1, '\0'));
  return {};
}
base::Result<> role_list(const pb::AuthRoleListRequest&, const Rows& rows, pb::AuthRoleListResponse& response) {
  return rows.scan_bucket(backend::Bucket::kAuthRoles, [&](base::BytesView name, base::BytesView) -> base::Result<> {
    response.add_roles(std::string(name));
    return {};
  });
}
base::Result<> role_delete(const pb::AuthRoleDeleteRequest& request, const Rows& rows, pb::AuthRoleDeleteResponse&) {
  ETCDPP_TRY(role_of(rows, request.role()));
  return base::Error(Errc::kNoUsersAndRoles);
}
base::Result<> role_grant(const pb::AuthRoleGrantPermissionRequest& request, const Rows& rows, pb::AuthRoleGrantPermissionResponse&) {
  if (!request.has_perm()) return base::Error(Errc::kPermissionNotGiven);
  const authpb::Permission& perm = request.perm();
  const bool open_ended = perm.range_end() == std::string_view("\0", 1);
  if (perm.key().empty() || (!perm.range_end().empty() && !open_ended && perm.range_end() <= perm.key()))
    return base::Error(Errc::kInvalidAuthManagement);
  ETCDPP_TRY(role_of(rows, request.name()));
  return base::Error(Errc::kNoUsersAndRoles);
}
base::Result<> role_revoke(const pb::AuthRoleRevokePermissionRequest& request, const Rows& rows, pb::AuthRoleRevokePermissionResponse&) {
  ETCDPP_ASSIGN(const authpb::Role role, role_of(rows, request.role()));
  const bool granted = std::ranges::any_of(role.keypermission(), [&](const authpb::Permission& perm) {
    return perm.key() == request.key() && perm.range_end() == request.range_end();
  });
  return base::Error(granted ? Errc::kNoUsersAndRoles : Errc::kPermissionNotGranted);
}

}  // namespace

template <typename Request, typename Response>
void AuthService::serve(net::GrpcServer& server, std::string_view method,
                        base::Result<> (*answer)(const Request&, const backend::ReadTransaction&, Response&)) {
  server.unary("/etcdserverpb.Auth/" + std::string(method), [this, answer](net::CallRef call, std::string_view message) {
    Request request;
    if (!parse_request(request, message, *call)) return;
    when_linearizable(std::move(call), [this, answer, request = std::move(request)](net::GrpcCall& ready) {
      Response response;
      const auto database = storage_.database();
      const auto rows = database->begin_read();
      const base::Result<> answered = rows ? answer(request, *rows, response) : base::Result<>(rows.error());
      if (!answered) {
        if (is_fatal(answered.error())) basics_.failure.report("database cannot be read", answered.error());
        return refuse(ready, answered.error());
      }
      *response.mutable_header() = header(storage_.views().revision());
      reply(ready, response);
    });
  });
}

void AuthService::add_to(net::GrpcServer& server) {
  serve(server, "AuthEnable", auth_enable);
  serve(server, "AuthDisable", auth_disable);
  serve(server, "AuthStatus", auth_status);
  serve(server, "Authenticate", authenticate);
  serve(server, "UserAdd", user_add);
  serve(server, "UserGet", user_get);
  serve(server, "UserList", user_list);
  serve(server, "UserDelete", user_delete);
  serve(server, "UserChangePassword", user_change_password);
  serve(server, "UserGrantRole", user_grant_role);
  serve(server, "UserRevokeRole", user_revoke_role);
  serve(server, "RoleAdd", role_add);
  serve(server, "RoleGet", role_get);
  serve(server, "RoleList", role_list);
  serve(server, "RoleDelete", role_delete);
  serve(server, "RoleGrantPermission", role_grant);
  serve(server, "RoleRevokePermission", role_revoke);
}

}  // namespace etcdpp::server
