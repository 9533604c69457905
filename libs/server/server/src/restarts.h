#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include <etcdpp/repair/finding.h>
#include <etcdpp/server/server.h>

namespace etcdpp::server {

/// How a running member passes what it has found to its next start (Server::Options::on_restart).

/// For Member::Options::on_failure. Damage that a read has met leads to a restart without a finding: the start reads
/// everything again, and so decides whether the disk is damaged. A loss of entries is recorded on disk first.
std::function<void(const base::Error&)> restart_or_fail(const Server::Options& options);
/// For RepairMonitor::Ports::restart.
std::function<void(const repair::Finding&)> restart_in_order(const Server::Options& options);

/// For OriginGuard::Ports::on_restored_peer. An empty member that starts before its restored peers bootstraps with the
/// cluster ID of its flags, which they do not have. So it restarts, sets its files aside, and joins them like any empty
/// member. If a restart is impossible or has not helped, it logs what to do.
std::function<void()> restart_to_join(const Server::Options& options);
/// After that restart, sets the files aside, unless the member has voted or has stored an entry of a leader.
base::Result<> undo_early_bootstrap(const Server::Options& options);

/// These write and read Server::Options::finding.
std::string encode_finding(const repair::Finding& finding);
std::optional<repair::Finding> decode_finding(std::string_view text);

}  // namespace etcdpp::server
