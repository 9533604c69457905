#include "root_plan.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/auth/changes.h>
#include <etcdpp/auth/checks.h>
#include <etcdpp/base/random.h>

namespace etcdpp::server {
namespace {

/// Applies a request as a member does, and returns whether it has passed.
bool apply_to_users(auth::State& state, const etcdserverpb::InternalRaftRequest& request) {
  if (!auth::check_entry(state, request, {})) return false;
  const auto change = auth::change(state, request, {});
  if (change && change->next) state = *change->next;
  return change.has_value();
}

/// The users after some random requests of root.
auth::State random_users(base::Random& random) {
  auth::State state;
  for (int i = 0; i < 12; ++i) {
    const std::string user(random.below(3) == 0 ? kRescueUser : auth::kRootUser);
    const std::string role = random.below(3) == 0 ? "shop" : "root";
    etcdserverpb::InternalRaftRequest request;
    request.mutable_header()->set_username("root");
    switch (random.below(6)) {
      case 0:
        request.mutable_auth_user_add()->set_name(user);
        request.mutable_auth_user_add()->mutable_options()->set_no_password(random.below(2) == 0);
        break;
      case 1:
      case 2:
        request.mutable_auth_user_grant_role()->set_user(user);
        request.mutable_auth_user_grant_role()->set_role(role);
        break;
      case 3:
        request.mutable_auth_role_add()->set_name(role);
        break;
      case 4:
        request.mutable_auth_role_delete()->set_role(role);
        break;
      default:
        request.mutable_auth_enable();
    }
    apply_to_users(state, request);
  }
  return state;
}

TEST_CASE("root reset: whatever the users are, the plan ends with an administrator that has the password") {
  int rescued = 0, enabled = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    const auth::State before = random_users(random);
    const auto plan = plan_root_reset(before, "the hash");
    REQUIRE(plan);
    auth::State state = before;
    for (const RootPlan::Step& step : plan->steps) {
      etcdserverpb::InternalRaftRequest request;
      const base::SharedBytes entry = encode_request(step.field, step.request, {1, plan->sender, before.revision()});
      REQUIRE(request.ParseFromString(std::string(entry.view())));
      REQUIRE(apply_to_users(state, request));
      REQUIRE(state.enabled() == before.enabled());
    }
    const authpb::User* const user = state.user(plan->user);
    REQUIRE(user != nullptr);
    CHECK(user->password() == "the hash");
    CHECK(std::ranges::count(user->roles(), "root") == 1);
    const authpb::User* const old = before.user(plan->user);
    if (old != nullptr) CHECK(std::ranges::includes(user->roles(), old->roles()));
    CHECK((plan->user == kRescueUser) == (before.enabled() && before.user("root")->options().no_password()));
    rescued += plan->user == kRescueUser;
    enabled += before.enabled();
  }
  CHECK(rescued > 20);
  CHECK(enabled > rescued + 20);
}

}  // namespace
}  // namespace etcdpp::server
