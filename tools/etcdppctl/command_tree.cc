#include "command_tree.h"

#include <unistd.h>

#include <algorithm>
#include <ostream>

#include <etcdpp/config/typed_path.h>

#include "cli/globals.h"
#include "commands/cluster/cluster_commands.h"
#include "commands/files/file_commands.h"
#include "commands/keys/key_commands.h"
#include "commands/locks/lock_commands.h"
#include "commands/shadow/shadow_commands.h"
#include "commands/users/user_commands.h"

namespace etcdpp::ctl {
namespace {

/// The commands that ask servers, and those that work on files.
Command client_tree() {
  Command root{.name = "",
               .group = nullptr,
               .summary = "A command line client of etcd and etcdpp",
               .flags = {},
               .run = {},
               .children = {},
               .group_flags = {}};
  auto& children = root.children;
  for (Command& kv : kv_commands()) children.push_back(std::move(kv));
  children.push_back(history_command());
  children.push_back(undelete_command());
  children.push_back(import_command());
  children.push_back(txn_command());
  children.push_back(watch_command());
  children.push_back(lease_commands());
  children.push_back(alarm_commands());
  children.push_back(archive_commands());
  children.push_back(defrag_command());
  children.push_back(downgrade_commands());
  children.push_back(endpoint_commands());
  children.push_back(hash_kv_command());
  children.push_back(make_room_command());
  children.push_back(member_commands());
  children.push_back(migrate_command());
  children.push_back(move_leader_command());
  children.push_back(recover_command());
  children.push_back(restore_command());
  children.push_back(shadow_commands());
  children.push_back(snapshot_commands());
  children.push_back(status_command());
  children.push_back(top_command());
  children.push_back(ui_command());
  children.push_back(elect_command());
  children.push_back(lock_command());
  children.push_back(auth_commands());
  children.push_back(role_commands());
  children.push_back(user_commands());
  children.push_back(check_commands());
  children.push_back(make_mirror_command());
  for (Command& utility : utility_commands()) children.push_back(std::move(utility));
  return root;
}

void remove_flag(Command& command, std::string_view name) {
  std::erase_if(command.flags, [&](const FlagSpec& flag) { return flag.name == name; });
  for (Command& child : command.children) remove_flag(child, name);
}

/// The commands of etcdutl. They all take --timeout, which may stand before their names.
Command file_tree() {
  Command root{.name = kFileProgram.data(),
               .group = nullptr,
               .summary = "Works on the data directories of members that do not run, and on snapshots",
               .flags = {},
               .run = {},
               .children = {offline_defrag_command(), hash_kv_command(), migrate_command(), snapshot_commands()},
               .group_flags = {}};
  Command& snapshot = root.children.back();
  snapshot.summary = "Checks a saved snapshot, and restores it";
  std::erase_if(snapshot.children, [](const Command& command) { return command.uses_cluster; });
  for (Command& utility : utility_commands()) root.children.push_back(std::move(utility));
  remove_flag(root, kTimeoutFlag.name);
  root.group_flags = {kTimeoutFlag};
  return root;
}

void warn_of_tildes(const Flags& flags, std::ostream& err) {
  for (const Flags::Flag& flag : flags.all())
    for (const std::string& value : flag.spec.kind == FlagKind::kList ? flag.items : std::vector{flag.value})
      if (const auto reason = config::unexpanded_tilde(flag.spec.name, value))
        err << "Warning: --" << flag.spec.name << ": " << *reason << ".\n";
}

}  // namespace

const Command& root_command(std::string_view program) {
  static const Command client = client_tree();
  static const Command files = file_tree();
  return program == kFileProgram ? files : client;
}

int run(const std::string& program, const std::vector<std::string>& arguments, Io io) {
  const auto report = [&](const Failure& failure) {
    io.out.flush();
    if (!failure.message.empty()) io.err << "Error: " << failure.message << '\n';
    io.err.flush();
    return failure.exit_code;
  };

  if (arguments.size() == 1 && arguments[0] == "--version") return run(program, {"version"}, io);
  auto found = find_command(root_command(program), program, arguments);
  if (!found) return report({kError, found.error()});
  Flags flags(flags_of(*found));
  if (auto parsed = flags.parse(found->arguments); !parsed) {
    report({kError, parsed.error()});
    io.err << usage_text(program, *found) << '\n';
    return kError;
  }
  if (flags.boolean("help") || !found->command().run) {
    io.out << help_text(program, *found);
    io.out.flush();
    return kSuccess;
  }

  if (found->command().uses_cluster)
    if (auto done = apply_environment(flags, environ, found->command().name == std::string_view("watch"), io.err);
        !done)
      return report(done.error());
  warn_of_tildes(flags, io.err);
  auto printer = make_printer(flags.text("write-out"),
                              {.out = io.out, .err = io.err, .hex = flags.boolean("hex"), .color = io.terminal});
  Session session(io, program, *found, flags, std::move(printer));
  auto done = found->command().run(session);
  io.out.flush();
  return done ? int{kSuccess} : report(done.error());
}

}  // namespace etcdpp::ctl
