#include "printed_command.h"

#include <cstdlib>
#include <string_view>
#include <utility>

#include <etcdpp/base/text.h>

#include "cli/globals.h"
#include "session.h"

namespace etcdpp::ctl {
namespace {

constexpr std::string_view kFlagsOfPlace[] = {"endpoints", "discovery-srv", "discovery-srv-name", "insecure-discovery"};
constexpr std::string_view kFlagsOfAccess[] = {
    "cacert",       "cert",           "key", "insecure-transport", "insecure-skip-tls-verify", "user",
    "dial-timeout", "command-timeout"};

/// The flags to print, and the variables that would conflict with them.
struct RepeatedFlags {
  struct Flag {
    std::string name;
    std::string value;
    bool boolean = false;
  };
  std::vector<Flag> flags;
  std::vector<std::string> hidden_variables;
};

bool has_variable(std::string_view flag) {
  return std::getenv(variable_of(flag).c_str()) != nullptr;
}

void repeat_if_given(const Session& session, std::string_view name, RepeatedFlags& repeated) {
  for (const Flags::Flag& flag : session.flags.all()) {
    if (flag.spec.name != name || !flag.changed) continue;
    if (has_variable(name)) {
      if (session.found.command().uses_cluster) return;  // the value is that of the variable
      repeated.hidden_variables.push_back(variable_of(name));
    }
    std::string value = flag.spec.kind == FlagKind::kList ? base::joined(flag.items, ",") : flag.value;
    if (name == "user") value = value.substr(0, value.find(':'));
    repeated.flags.push_back({"--" + std::string(name), value, flag.spec.kind == FlagKind::kBool});
    return;
  }
}

base::ShellCommand with_access(const Session& session, RepeatedFlags repeated) {
  for (const std::string_view name : kFlagsOfAccess) repeat_if_given(session, name, repeated);
  const std::string program = session.program == kFileProgram ? "etcdppctl" : session.program;
  base::ShellCommand command(repeated.hidden_variables.empty() ? program : "env");
  for (const std::string& variable : repeated.hidden_variables) command.flag("-u", variable);
  if (!repeated.hidden_variables.empty()) command.word(program);
  for (const RepeatedFlags::Flag& flag : repeated.flags) {
    if (flag.boolean) {
      command.word(flag.name + "=" + flag.value);
    } else {
      command.flag(flag.name, flag.value);
    }
  }
  return command;
}

}  // namespace

base::ShellCommand printed_command(const Session& session) {
  RepeatedFlags repeated;
  for (const std::string_view name : kFlagsOfPlace) repeat_if_given(session, name, repeated);
  return with_access(session, std::move(repeated));
}

base::ShellCommand printed_command(const Session& session, const std::vector<std::string>& endpoints) {
  RepeatedFlags repeated;
  for (const std::string_view name : kFlagsOfPlace)
    if (has_variable(name)) repeated.hidden_variables.push_back(variable_of(name));
  repeated.flags.push_back({"--endpoints", base::joined(endpoints, ",")});
  return with_access(session, std::move(repeated));
}

}  // namespace etcdpp::ctl
