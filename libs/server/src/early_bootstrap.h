#pragma once

#include <functional>

#include <etcdpp/server/server.h>

namespace etcdpp::server {

// An empty member that starts before its restored peers bootstraps with the cluster ID of its flags, which they do not
// have. When it meets one of them, it restarts, sets its files aside, and joins them like any empty member.

/// For PeerNetwork::Events::on_restored_peer. If a restart is impossible or has not helped, it logs what to do.
std::function<void()> restart_to_join(const Server::Options& options);
/// After that restart, sets the files aside, unless the member has voted or has stored an entry of a leader.
base::Result<> undo_early_bootstrap(const Server::Options& options);

}  // namespace etcdpp::server
