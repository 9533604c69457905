#pragma once

#include <string_view>

#include <etcdpp/auth/state.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::auth {

/// etcd's answers to the questions about users and roles, without their headers. Each function judges the user who
/// asks, with the errors of State::check_root(). Threads: any.

/// Users may ask for themselves. Error: kUserNotFound.
base::Result<etcdserverpb::AuthUserGetResponse> get_user(const State& state, std::string_view asker,
                                                         std::string_view name);
/// Users may ask for their own roles. The role root always shows all rights. Error: kRoleNotFound.
base::Result<etcdserverpb::AuthRoleGetResponse> get_role(const State& state, std::string_view asker,
                                                         std::string_view name);
base::Result<etcdserverpb::AuthUserListResponse> list_users(const State& state, std::string_view asker);
base::Result<etcdserverpb::AuthRoleListResponse> list_roles(const State& state, std::string_view asker);

}  // namespace etcdpp::auth
