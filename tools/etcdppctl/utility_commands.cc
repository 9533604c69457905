#include <ostream>

#include "cli/command.h"
#include "cli/completion.h"
#include "cli/globals.h"
#include "command_tree.h"
#include "release.h"
#include "session/session.h"

namespace etcdpp::ctl {
namespace {

constexpr const char* kGroup = "Utility commands";

// The version of etcd that this client replaces. Scripts that check the version of etcdctl look for it.
constexpr const char* kEtcdVersion = "3.7.5";
constexpr const char* kApiVersion = "3.7";

Outcome<> run_version(Session& session) {
  session.io.out << (session.program == kFileProgram ? kFileProgram : kClientProgram) << " version: " << kEtcdVersion << "\nAPI version: " << kApiVersion << '\n';
  // Under the names of etcd's programs, scripts may compare the whole output.
  if (session.program != kFileProgram && session.program != kClientProgram) session.io.out << "etcdppctl version: " << release() << '\n';
  return {};
}

Outcome<> run_options(Session& session) {
  session.io.out << "The following options can be passed to any command:\n\n" << flag_usage(global_flags());
  return {};
}

Outcome<> run_help(Session& session) {
  auto found = find_command(session.found.root(), session.program, session.arguments());
  if (!found) {
    // As in etcdctl, this is not a failure.
    session.io.err << found.error() << '\n' << usage_text(session.program, {.path = {&session.found.root()}, .arguments = {}});
    return {};
  }
  session.io.out << help_text(session.program, *found);
  return {};
}

Outcome<> run_without_shell(Session& session) {
  return fail(kError, "the completion command needs one argument: bash, fish, powershell or zsh\n" + usage_text(session.program, session.found));
}

Outcome<> run_completion(Session& session) {
  if (!session.arguments().empty()) return run_without_shell(session);
  session.io.out << completion_script(session.found.root(), session.found.command().name, session.program);
  return {};
}

Command completion_of(const char* shell, const char* summary, const char* examples) {
  return {.name = shell,
          .group = nullptr,
          .summary = summary,
          .examples = examples,
          .flags = {},
          .run = run_completion,
          .children = {},
          .group_flags = {},
          .uses_cluster = false};
}

}  // namespace

std::vector<Command> utility_commands() {
  return {{.name = "completion",
           .group = kGroup,
           .summary = "Writes a completion script for a shell",
           .flags = {},
           .run = run_without_shell,
           .children = {completion_of("bash", "For bash", "$ source <(etcdppctl completion bash)"),
                        completion_of("fish", "For fish", "$ etcdppctl completion fish | source"),
                        completion_of("powershell", "For PowerShell", "PS> etcdppctl completion powershell | Out-String | Invoke-Expression"),
                        completion_of("zsh", "For zsh", "$ source <(etcdppctl completion zsh)")},
           .group_flags = {},
           .uses_cluster = false},
          {.name = "help",
           .group = kGroup,
           .summary = "Shows the help of a command",
           .arguments = "[command]",
           .flags = {},
           .run = run_help,
           .children = {},
           .group_flags = {},
           .uses_cluster = false},
          {.name = "options",
           .group = kGroup,
           .summary = "Lists the flags that every command accepts",
           .flags = {},
           .run = run_options,
           .children = {},
           .group_flags = {},
           .uses_cluster = false},
          {.name = "version",
           .group = kGroup,
           .summary = "Shows the version",
           .flags = {},
           .run = run_version,
           .children = {},
           .group_flags = {},
           .uses_cluster = false}};
}

}  // namespace etcdpp::ctl
