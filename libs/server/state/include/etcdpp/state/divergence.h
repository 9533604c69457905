#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/config/config.h>
#include <etcdpp/state/membership.h>

namespace etcdpp::server {

/// The path of the file that marks a data directory whose data differ from those of a majority (StateComparison). Sums
/// show a difference only at the entry that causes it, so after a restart, only this file tells.
std::string divergence_mark(const config::Config& config);
/// The mark is durable when this returns. It is an empty file, so that it also fits on a full disk.
base::Result<> write_divergence_mark(base::Env& env, const config::Config& config);
base::Result<> remove_divergence_mark(base::Env& env, const config::Config& config, base::Logger& logger);

/// Tells the operator that member `self` has diverged, and the way back into the cluster.
void log_divergence(const config::Config& config, const Membership& membership, raft::NodeId self,
                    base::Logger& logger);

/// The next step for a shadow whose data are lost or wrong. A shadow is replaced instead of being refilled.
std::string way_to_replace_shadow(const config::Config& config);

/// The beginning of a command for the log: etcdppctl with the client URLs of all voting members but `left_out`.
base::ShellCommand command_for_voters(const Membership& membership, raft::NodeId left_out = raft::kNone);

}  // namespace etcdpp::server
