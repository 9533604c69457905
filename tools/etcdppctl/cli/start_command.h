#pragma once

#include <string>

#include <etcdpp/config/initial_cluster.h>
#include <etcdpp/recovery/member_directory.h>

namespace etcdpp::ctl {

/// The command that starts the member `name` of a new cluster from a directory that `recover` or a restore has made.
///
/// Clients reach the member on the host of its first peer URL, at port 2379. If several members share a machine, the
/// later ones get 12379, 22379, and so on. The command names the cluster as an existing one, so in a wrong working
/// directory it fails, and does not serve an empty cluster. `wal_dir` is empty if the log is in the data directory.
std::string start_command(const config::InitialCluster& cluster, const std::string& name, recovery::Format format,
                          const std::string& data_dir, const std::string& wal_dir = "");

/// The URL to listen on for an advertised one. A member can listen only on an address, and not on a name.
config::Url listening_url(const config::Url& url);

/// Whether two peer URLs are on one machine, as far as their texts tell.
bool are_on_one_machine(const config::Url& a, const config::Url& b);

}  // namespace etcdpp::ctl
