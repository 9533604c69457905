#include <ostream>

#include "auth_call.h"
#include "user_commands.h"

namespace etcdpp::ctl {
namespace {

Outcome<> give_root_its_role(Session& session) {
  etcdserverpb::AuthRoleAddRequest add;
  add.set_name("root");
  if (const auto added = call_auth(session, &client::Client::role_add, add); !added)
    return std::unexpected(added.error());
  etcdserverpb::AuthUserGrantRoleRequest grant;
  grant.set_user("root");
  grant.set_role("root");
  if (const auto granted = call_auth(session, &client::Client::user_grant_role, grant); !granted)
    return std::unexpected(granted.error());
  return {};
}

Outcome<> run_auth_enable(Session& session) {
  if (!session.arguments().empty()) return fail(kBadArgs, "auth enable command does not accept any arguments");
  auto enabled = call_auth(session, &client::Client::auth_enable);
  if (!enabled && enabled.error().message == "etcdserver: root user does not have root role") {
    if (auto given = give_root_its_role(session); !given) return given;
    enabled = call_auth(session, &client::Client::auth_enable);
  }
  if (!enabled) return std::unexpected(enabled.error());
  session.io.out << "Authentication Enabled\n";
  return {};
}

Outcome<> run_auth_disable(Session& session) {
  if (!session.arguments().empty()) return fail(kBadArgs, "auth disable command does not accept any arguments");
  if (const auto disabled = call_auth(session, &client::Client::auth_disable); !disabled)
    return std::unexpected(disabled.error());
  session.io.out << "Authentication Disabled\n";
  return {};
}

Outcome<> run_auth_status(Session& session) {
  if (!session.arguments().empty()) return fail(kBadArgs, "auth status command does not accept any arguments");
  const auto status = call_auth(session, &client::Client::auth_status);
  if (!status) return std::unexpected(status.error());
  return session.printer->auth_status(*status);
}

}  // namespace

Command auth_commands() {
  return {.name = "auth",
          .group = kAuthenticationGroup,
          .summary = "Turns authentication on and off",
          .flags = {},
          .run = {},
          .children = {{.name = "disable",
                        .group = nullptr,
                        .summary = "Turns authentication off, and keeps users and roles",
                        .examples = "$ etcdppctl --user root auth disable",
                        .flags = {},
                        .run = run_auth_disable,
                        .children = {},
                        .group_flags = {}},
                       {.name = "enable",
                        .group = nullptr,
                        .summary = "Turns authentication on",
                        .details = "Turns authentication on. The user root must exist. If there is no role root, this "
                                   "command creates and grants it.",
                        .examples = "$ etcdppctl user add root\n"
                                    "$ etcdppctl auth enable",
                        .flags = {},
                        .run = run_auth_enable,
                        .children = {},
                        .group_flags = {}},
                       reset_root_command(),
                       {.name = "status",
                        .group = nullptr,
                        .summary = "Shows whether authentication is on",
                        .examples = "$ etcdppctl auth status",
                        .flags = {},
                        .run = run_auth_status,
                        .children = {},
                        .group_flags = {}}},
          .group_flags = {}};
}

}  // namespace etcdpp::ctl
