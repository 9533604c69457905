#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/auth/state.h>
#include <etcdpp/state/entry/request_codec.h>

namespace etcdpp::server {

/// The user that stands in for a root that cannot have a password.
inline constexpr std::string_view kRescueUser = "root-rescue";

/// The requests of etcd after which somebody can log in with a new password, and may do everything.
struct RootPlan {
  struct Step {
    RequestField field;
    /// The method by which a client would ask for the same, for the audit log.
    std::string_view method;
    std::string request;
  };
  /// In whose name the requests are made: a user with the role root, or nobody while authentication is off.
  std::string sender;
  /// Who has the password afterwards.
  std::string user;
  std::vector<Step> steps;
};

/// Gives root the password with this bcrypt hash. It also adds root, and grants it its role, if that is needed.
///
/// A user that was added without a password gets one only by being added again, and root can be deleted only while
/// authentication is off. Turning that off would open the cluster to everybody, for ever if the member then crashed. So
/// kRescueUser gets password and role in that case.
///
/// There is no plan if authentication is on and nobody has the role root, because all members would refuse it.
std::optional<RootPlan> plan_root_reset(const auth::State& state, std::string_view hash);

}  // namespace etcdpp::server
