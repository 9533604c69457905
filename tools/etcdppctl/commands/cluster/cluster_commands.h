#pragma once

#include "cli/command.h"

namespace etcdpp::ctl {

// The commands that look after a running cluster, each group in its own file.
Command alarm_commands();
Command check_commands();
Command downgrade_commands();
Command endpoint_commands();
Command make_room_command();
Command member_commands();
Command member_repair_command();
Command member_replace_command();
Command move_leader_command();
Command status_command();
Command top_command();
Command ui_command();

}  // namespace etcdpp::ctl
