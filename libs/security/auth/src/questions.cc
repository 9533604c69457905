#include <etcdpp/auth/questions.h>

#include <string>

#include <etcdpp/auth/errc.h>

#include "by_name.h"

namespace etcdpp::auth {

base::Result<etcdserverpb::AuthUserGetResponse> get_user(const State& state, std::string_view asker,
                                                         std::string_view name) {
  if (name != asker) ETCDPP_TRY(state.check_root(asker));
  const authpb::User* const user = state.user(name);
  if (user == nullptr) return base::Error(Errc::kUserNotFound);
  etcdserverpb::AuthUserGetResponse response;
  *response.mutable_roles() = user->roles();
  return response;
}

base::Result<etcdserverpb::AuthRoleGetResponse> get_role(const State& state, std::string_view asker,
                                                         std::string_view name) {
  const authpb::User* const user = state.user(asker);
  if (user == nullptr || !has_role(*user, name)) ETCDPP_TRY(state.check_root(asker));
  const authpb::Role* const role = state.role(name);
  if (role == nullptr) return base::Error(Errc::kRoleNotFound);
  etcdserverpb::AuthRoleGetResponse response;
  if (name == kRootRole) {
    authpb::Permission& everything = *response.add_perm();
    everything.set_permtype(authpb::Permission::READWRITE);
    everything.set_range_end(std::string(1, '\0'));
  } else {
    *response.mutable_perm() = role->keypermission();
  }
  return response;
}

base::Result<etcdserverpb::AuthUserListResponse> list_users(const State& state, std::string_view asker) {
  ETCDPP_TRY(state.check_root(asker));
  etcdserverpb::AuthUserListResponse response;
  for (const std::string_view name : state.user_names()) response.add_users(std::string(name));
  return response;
}

base::Result<etcdserverpb::AuthRoleListResponse> list_roles(const State& state, std::string_view asker) {
  ETCDPP_TRY(state.check_root(asker));
  etcdserverpb::AuthRoleListResponse response;
  for (const std::string_view name : state.role_names()) response.add_roles(std::string(name));
  return response;
}

}  // namespace etcdpp::auth
