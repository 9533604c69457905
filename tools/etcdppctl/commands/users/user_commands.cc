#include "user_commands.h"

#include <istream>
#include <ostream>
#include <sstream>
#include <string>

#include "auth_call.h"
#include "system/password_prompt.h"

namespace etcdpp::ctl {
namespace {

Outcome<> run_user_add(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "user add command requires user name as its argument");
  const std::string& argument = session.arguments()[0];
  const auto colon = argument.find(':');
  etcdserverpb::AuthUserAddRequest request;
  request.set_name(argument);
  request.mutable_options()->set_no_password(session.flags.boolean("no-password"));
  if (request.options().no_password()) {
    // The whole argument is the name, as the common name of a certificate may contain a colon.
  } else if (!session.flags.text("new-user-password").empty()) {
    request.set_password(session.flags.text("new-user-password"));
  } else if (colon != std::string::npos) {
    if (colon == 0) return fail(kBadArgs, "empty user name is not allowed");
    request.set_name(argument.substr(0, colon));
    request.set_password(argument.substr(colon + 1));
  } else {
    const auto password = read_new_password(session, argument);
    if (!password) return std::unexpected(password.error());
    request.set_password(*password);
  }
  return change_auth(session, &client::Client::user_add, request, "User " + request.name() + " created");
}

Outcome<> run_user_delete(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "user delete command requires user name as its argument");
  etcdserverpb::AuthUserDeleteRequest request;
  request.set_name(session.arguments()[0]);
  return change_auth(session, &client::Client::user_delete, request, "User " + request.name() + " deleted");
}

Outcome<> run_user_get(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "user get command requires user name as its argument");
  etcdserverpb::AuthUserGetRequest request;
  request.set_name(session.arguments()[0]);
  const auto user = call_auth(session, &client::Client::user_get, request);
  if (!user) return std::unexpected(user.error());
  if (!session.flags.boolean("detail")) return session.printer->user(request.name(), *user);
  session.io.out << "User: " << request.name() << '\n';
  for (const std::string& role : user->roles()) {
    session.io.out << '\n';
    if (auto shown = show_role(session, role); !shown) return shown;
  }
  return {};
}

Outcome<> run_user_list(Session& session) {
  if (!session.arguments().empty()) return fail(kBadArgs, "user list command requires no arguments");
  const auto users = call_auth(session, &client::Client::user_list);
  if (!users) return std::unexpected(users.error());
  return session.printer->users(*users);
}

Outcome<> run_user_passwd(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "user passwd command requires user name as its argument");
  etcdserverpb::AuthUserChangePasswordRequest request;
  request.set_name(session.arguments()[0]);
  const auto password = read_new_password(session, request.name());
  if (!password) return std::unexpected(password.error());
  request.set_password(*password);
  return change_auth(session, &client::Client::user_change_password, request, "Password updated");
}

Outcome<> run_grant_role(Session& session) {
  if (session.arguments().size() != 2)
    return fail(kBadArgs, "user grant command requires user name and role name as its argument");
  etcdserverpb::AuthUserGrantRoleRequest request;
  request.set_user(session.arguments()[0]);
  request.set_role(session.arguments()[1]);
  return change_auth(session, &client::Client::user_grant_role, request,
                     "Role " + request.role() + " is granted to user " + request.user());
}

Outcome<> run_revoke_role(Session& session) {
  if (session.arguments().size() != 2)
    return fail(kBadArgs, "user revoke-role requires user name and role name as its argument");
  etcdserverpb::AuthUserRevokeRoleRequest request;
  request.set_name(session.arguments()[0]);
  request.set_role(session.arguments()[1]);
  return change_auth(session, &client::Client::user_revoke_role, request,
                     "Role " + request.role() + " is revoked from user " + request.name());
}

}  // namespace

Outcome<std::string> read_new_password(Session& session, const std::string& user) {
  std::string password;
  if (!session.flags.boolean("interactive")) {
    std::string line;
    std::getline(session.io.in, line);
    std::istringstream(line) >> password;
    return password;
  }
  password = ask_password("Password of " + user + ": ", session.io.in, session.io.out);
  if (password.empty()) return fail(kBadArgs, "empty password");
  if (password != ask_password("Type password of " + user + " again for confirmation: ", session.io.in, session.io.out))
    return fail(kBadArgs, "given passwords are different");
  return password;
}

Command user_commands() {
  return {.name = "user",
          .group = kAuthenticationGroup,
          .summary = "Adds, changes, shows and deletes users",
          .flags = {},
          .run = {},
          .children = {{.name = "add",
                        .group = nullptr,
                        .summary = "Adds a user",
                        .arguments = "<user name or user:password> [options]",
                        .examples = "$ etcdppctl user add ann\n"
                                    "$ etcdppctl user add ann --interactive=false < password-file\n"
                                    "$ etcdppctl user add backup-job --no-password",
                        .flags = {kInteractiveFlag,
                                  {"new-user-password", 0, FlagKind::kText, "",
                                   "the password; other users of this machine can see command lines"},
                                  {"no-password", 0, FlagKind::kBool, "false",
                                   "the user is known only by the common name of its certificate"}},
                        .run = run_user_add,
                        .children = {},
                        .group_flags = {}},
                       {.name = "delete",
                        .group = nullptr,
                        .summary = "Deletes a user",
                        .arguments = "<user name>",
                        .examples = "$ etcdppctl user delete ann",
                        .flags = {},
                        .run = run_user_delete,
                        .children = {},
                        .group_flags = {}},
                       {.name = "get",
                        .group = nullptr,
                        .summary = "Shows the roles of a user",
                        .arguments = "<user name> [options]",
                        .examples = "$ etcdppctl user get ann --detail",
                        .flags = {{"detail", 0, FlagKind::kBool, "false", "show the permissions of these roles too"}},
                        .run = run_user_get,
                        .children = {},
                        .group_flags = {}},
                       {.name = "grant-role",
                        .group = nullptr,
                        .summary = "Gives a role to a user",
                        .arguments = "<user name> <role name>",
                        .examples = "$ etcdppctl user grant-role ann shop",
                        .flags = {},
                        .run = run_grant_role,
                        .children = {},
                        .group_flags = {}},
                       {.name = "list",
                        .group = nullptr,
                        .summary = "Lists the users",
                        .examples = "$ etcdppctl user list",
                        .flags = {},
                        .run = run_user_list,
                        .children = {},
                        .group_flags = {}},
                       {.name = "passwd",
                        .group = nullptr,
                        .summary = "Changes the password of a user",
                        .arguments = "<user name> [options]",
                        .examples = "$ etcdppctl user passwd ann",
                        .flags = {kInteractiveFlag},
                        .run = run_user_passwd,
                        .children = {},
                        .group_flags = {}},
                       {.name = "revoke-role",
                        .group = nullptr,
                        .summary = "Takes a role from a user",
                        .arguments = "<user name> <role name>",
                        .examples = "$ etcdppctl user revoke-role ann shop",
                        .flags = {},
                        .run = run_revoke_role,
                        .children = {},
                        .group_flags = {}}},
          .group_flags = {}};
}

}  // namespace etcdpp::ctl
