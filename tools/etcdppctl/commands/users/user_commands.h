#pragma once

#include <string>

#include "cli/command.h"

namespace etcdpp::ctl {

inline constexpr const char* kAuthenticationGroup = "Authentication commands";

// The commands that work with users and their rights, each group in its own file.
Command auth_commands();
Command role_commands();
Command user_commands();
Command reset_root_command();

inline constexpr FlagSpec kInteractiveFlag{
    "interactive", 0, FlagKind::kBool, "true",
    "ask for the password twice; if false, it is the first word on standard input"};
/// Reads a password in the way that kInteractiveFlag says.
Outcome<std::string> read_new_password(Session& session, const std::string& user);

}  // namespace etcdpp::ctl
