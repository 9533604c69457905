#include "root_plan.h"

#include <algorithm>
#include <set>

#include <etcdpp/base/base64.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

namespace {

RootPlan::Step step_to_delete(const std::string& user) {
  etcdserverpb::AuthUserDeleteRequest request;
  request.set_name(user);
  return {RequestField::kAuthUserDelete, "/etcdserverpb.Auth/UserDelete", request.SerializeAsString()};
}

RootPlan::Step step_to_add(const std::string& user, std::string_view hash) {
  etcdserverpb::AuthUserAddRequest request;
  request.set_name(user);
  request.mutable_options()->set_no_password(false);
  request.set_hashedpassword(base::base64(hash));
  return {RequestField::kAuthUserAdd, "/etcdserverpb.Auth/UserAdd", request.SerializeAsString()};
}

RootPlan::Step step_to_change(const std::string& user, std::string_view hash) {
  etcdserverpb::AuthUserChangePasswordRequest request;
  request.set_name(user);
  request.set_hashedpassword(base::base64(hash));
  return {RequestField::kAuthUserChangePassword, "/etcdserverpb.Auth/UserChangePassword", request.SerializeAsString()};
}

RootPlan::Step step_to_grant(const std::string& user, const std::string& role) {
  etcdserverpb::AuthUserGrantRoleRequest request;
  request.set_user(user);
  request.set_role(role);
  return {RequestField::kAuthUserGrantRole, "/etcdserverpb.Auth/UserGrantRole", request.SerializeAsString()};
}

}  // namespace

std::optional<RootPlan> plan_root_reset(const auth::State& state, std::string_view hash) {
  const auto is_without_password = [&](std::string_view name) {
    return state.user(name) != nullptr && state.user(name)->options().no_password();
  };
  RootPlan plan;
  plan.user = state.enabled() && is_without_password(auth::kRootUser) ? kRescueUser : auth::kRootUser;
  if (state.enabled()) {
    std::vector<std::string_view> names = state.user_names();
    names.insert(names.begin(), auth::kRootUser);
    const auto sender = std::ranges::find_if(names, [&](auto name) { return state.check_root(name).has_value(); });
    if (sender == names.end()) return std::nullopt;
    plan.sender = *sender;
  }

  const authpb::User* const old = state.user(plan.user);
  std::set<std::string> missing_roles{std::string(auth::kRootRole)};
  if (old == nullptr) {
    plan.steps = {step_to_add(plan.user, hash)};
  } else if (is_without_password(plan.user)) {
    plan.steps = {step_to_delete(plan.user), step_to_add(plan.user, hash)};
    missing_roles.insert(old->roles().begin(), old->roles().end());
  } else {
    plan.steps = {step_to_change(plan.user, hash)};
    for (const std::string& role : old->roles()) missing_roles.erase(role);
  }
  for (const std::string& role : missing_roles) plan.steps.push_back(step_to_grant(plan.user, role));
  return plan;
}

}  // namespace etcdpp::server
