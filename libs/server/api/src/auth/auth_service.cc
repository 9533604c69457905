#include <etcdpp/api/auth/auth_service.h>

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/auth/questions.h>
#include <etcdpp/base/base64.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/credentials/passwords.h>

namespace etcdpp::server {

namespace {

namespace pb = etcdserverpb;

/// A name is the key of a row, and bbolt has no longer keys. A member of etcd crashes when it applies such a name.
constexpr std::size_t kLongestAuthName = 32768;

/// Whether the name of a new user or role can be stored. If not, the call has been refused.
bool name_fits(net::GrpcCall& call, const std::string& name) {
  if (name.size() <= kLongestAuthName) return true;
  call.finish(net::StatusCode::kInvalidArgument,
              fmt::format("etcdserver: the name has {} bytes; at most {} are allowed", name.size(), kLongestAuthName));
  return false;
}

base::Result<pb::AuthStatusResponse> auth_status_of(const auth::State& state, std::string_view,
                                                    const pb::AuthStatusRequest&) {
  pb::AuthStatusResponse response;
  response.set_enabled(state.enabled());
  response.set_authrevision(state.revision());
  return response;
}

}  // namespace

template <typename Request, typename Answer>
void AuthService::serve_question(Method method, Answer answer) {
  gate_.serve(method, [this, answer](net::CallRef call, const Caller& caller, std::string_view message) {
    Request request;
    if (!parse_request(request, message, *call)) return;
    when_linearizable(std::move(call), [this, answer, caller, request = std::move(request)](net::GrpcCall& ready) {
      const mvcc::ViewRef view = storage_.views().current();
      const auth::State& state = auth_of(*view);
      std::string asker;
      const base::Result<> known = gate_.judge(ready, caller, state, [&](auth::Identity who) {
        asker = who.user;
        return base::Result<>();
      });
      if (!known) return refuse(ready, known.error());
      auto response = answer(state, asker, request);
      if (!response) return refuse(ready, response.error());
      *response->mutable_header() = header(view->revision);
      reply(ready, *response);
    });
  });
}

template <typename Request, typename Response>
void AuthService::serve_change(Method method, RequestField field) {
  gate_.serve(method, [this, field](net::CallRef call, const Caller& caller, std::string_view message) {
    Request request;
    if (!parse_request(request, message, *call) || !all_can_apply(*call)) return;
    if constexpr (std::is_same_v<Request, pb::AuthRoleAddRequest>)
      if (!name_fits(*call, request.name())) return;
    propose<Response>(std::move(call), caller, field, message);
  });
}

void AuthService::add_methods() {
  using State = auth::State;
  using Asker = std::string_view;
  login_.add_methods();

  serve_question<pb::AuthStatusRequest>("/etcdserverpb.Auth/AuthStatus", auth_status_of);
  serve_question<pb::AuthUserGetRequest>(
      "/etcdserverpb.Auth/UserGet",
      [](const State& state, Asker asker, const auto& request) { return auth::get_user(state, asker, request.name()); });
  serve_question<pb::AuthRoleGetRequest>(
      "/etcdserverpb.Auth/RoleGet",
      [](const State& state, Asker asker, const auto& request) { return auth::get_role(state, asker, request.role()); });
  serve_question<pb::AuthUserListRequest>(
      "/etcdserverpb.Auth/UserList",
      [](const State& state, Asker asker, const auto&) { return auth::list_users(state, asker); });
  serve_question<pb::AuthRoleListRequest>(
      "/etcdserverpb.Auth/RoleList",
      [](const State& state, Asker asker, const auto&) { return auth::list_roles(state, asker); });

  gate_.serve("/etcdserverpb.Auth/AuthDisable", this, &AuthService::disable);
  gate_.serve("/etcdserverpb.Auth/UserAdd", this, &AuthService::add_user);
  gate_.serve("/etcdserverpb.Auth/UserChangePassword", this, &AuthService::change_password);
  serve_change<pb::AuthEnableRequest, pb::AuthEnableResponse>("/etcdserverpb.Auth/AuthEnable", RequestField::kAuthEnable);
  serve_change<pb::AuthUserDeleteRequest, pb::AuthUserDeleteResponse>("/etcdserverpb.Auth/UserDelete", RequestField::kAuthUserDelete);
  serve_change<pb::AuthUserGrantRoleRequest, pb::AuthUserGrantRoleResponse>("/etcdserverpb.Auth/UserGrantRole", RequestField::kAuthUserGrantRole);
  serve_change<pb::AuthUserRevokeRoleRequest, pb::AuthUserRevokeRoleResponse>("/etcdserverpb.Auth/UserRevokeRole", RequestField::kAuthUserRevokeRole);
  serve_change<pb::AuthRoleAddRequest, pb::AuthRoleAddResponse>("/etcdserverpb.Auth/RoleAdd", RequestField::kAuthRoleAdd);
  serve_change<pb::AuthRoleDeleteRequest, pb::AuthRoleDeleteResponse>("/etcdserverpb.Auth/RoleDelete", RequestField::kAuthRoleDelete);
  serve_change<pb::AuthRoleGrantPermissionRequest, pb::AuthRoleGrantPermissionResponse>("/etcdserverpb.Auth/RoleGrantPermission", RequestField::kAuthRoleGrantPermission);
  serve_change<pb::AuthRoleRevokePermissionRequest, pb::AuthRoleRevokePermissionResponse>("/etcdserverpb.Auth/RoleRevokePermission", RequestField::kAuthRoleRevokePermission);
}

bool AuthService::all_can_apply(net::GrpcCall& call) const {
  const std::optional<std::uint64_t> old = cluster_.peer_without_users();
  if (!old) return true;
  call.finish(net::StatusCode::kFailedPrecondition,
              fmt::format("etcdpp: member {} runs a release of etcdpp without users and roles, and this change would "
                          "stop it; nothing was changed; upgrade it first",
                          base::hex(*old)));
  return false;
}

void AuthService::disable(net::CallRef call, const Caller& caller, std::string_view message) {
  pb::AuthDisableRequest request;
  if (!parse_request(request, message, *call)) return;
  // If authentication is off already, this succeeds without an entry, whatever the other members can apply.
  when_linearizable(std::move(call), [this, caller](net::GrpcCall& ready) {
    if (const mvcc::ViewRef view = storage_.views().current(); !auth_of(*view).enabled()) {
      pb::AuthDisableResponse response;
      *response.mutable_header() = header(view->revision);
      return reply(ready, response);
    }
    propose<pb::AuthDisableResponse>(ready.ref(), caller, RequestField::kAuthDisable, {});
  });
}

void AuthService::add_user(net::CallRef call, const Caller& caller, std::string_view message) {
  pb::AuthUserAddRequest given, request;
  if (!parse_request(given, message, *call) || !all_can_apply(*call) || !name_fits(*call, given.name())) return;
  request.set_name(given.name());
  if (given.has_options()) request.mutable_options()->set_no_password(given.options().no_password());
  if (given.options().no_password())
    return propose<pb::AuthUserAddResponse>(std::move(call), caller, RequestField::kAuthUserAdd, request.SerializeAsString());
  hash_and_propose<pb::AuthUserAddResponse>(std::move(call), caller, RequestField::kAuthUserAdd, std::move(request), given.password());
}

void AuthService::change_password(net::CallRef call, const Caller& caller, std::string_view message) {
  constexpr RequestField kField = RequestField::kAuthUserChangePassword;
  pb::AuthUserChangePasswordRequest given, request;
  if (!parse_request(given, message, *call) || !all_can_apply(*call) || !name_fits(*call, given.name())) return;
  request.set_name(given.name());
  if (!given.password().empty())
    return hash_and_propose<pb::AuthUserChangePasswordResponse>(std::move(call), caller, kField, std::move(request), given.password());
  // As in etcd, a client may bring its own hash. Without one, no password matches any more.
  request.set_hashedpassword(given.hashedpassword());
  propose<pb::AuthUserChangePasswordResponse>(std::move(call), caller, kField, request.SerializeAsString());
}

template <typename Response, typename Request>
void AuthService::hash_and_propose(net::CallRef call, const Caller& caller, RequestField field, Request request,
                                   std::string password) {
  if (const auto usable = credentials::check_new_password(password); !usable) return refuse(*call, usable.error());
  const auto hash = std::make_shared<base::Result<std::string>>();
  auto work = [hash, password = std::move(password), cost = keyring_.bcrypt_cost()] {
    *hash = credentials::hash_password(password, cost);
  };
  net::Executor& home = call->executor();
  keyring_.run(credentials::SlowWork::Lane::kNewPassword, std::move(work), home,
               [this, call = std::move(call), caller, field, request = std::move(request), hash](const base::Result<>& ran) mutable {
                 if (call->done()) return;
                 if (!ran || !*hash) return refuse(*call, ran ? hash->error() : ran.error());
                 request.set_hashedpassword(base::base64(**hash));
                 propose<Response>(std::move(call), caller, field, request.SerializeAsString());
               });
}

}  // namespace etcdpp::server
