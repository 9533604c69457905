#pragma once

#include <vector>

#include "cli/command.h"

namespace etcdpp::ctl {

// The commands that work with keys and leases, each group in its own file.
std::vector<Command> kv_commands();
Command txn_command();
Command watch_command();
Command lease_commands();
Command history_command();
Command import_command();
Command make_mirror_command();
Command undelete_command();

}  // namespace etcdpp::ctl
