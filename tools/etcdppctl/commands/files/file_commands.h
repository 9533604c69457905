#pragma once

#include "cli/command.h"

namespace etcdpp::ctl {

// The commands that work on snapshots and data directories, each group in its own file.
Command archive_commands();
Command defrag_command();
Command offline_defrag_command();
Command hash_kv_command();
Command migrate_command();
Command recover_command();
Command restore_command();
Command snapshot_commands();

}  // namespace etcdpp::ctl
