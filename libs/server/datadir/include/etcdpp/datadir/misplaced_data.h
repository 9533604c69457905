#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// Refuses to begin a new cluster while the data that the operator probably means are in another place. Clients would
/// take the empty store for the real one. etcdppd calls this before it starts a member; it changes nothing.
///
/// It looks for a member in the directory above the data directory, in those right below it, and in `former_data_dir`
/// unless that is empty. Directories beside the data directory do not count, because several members may share a
/// parent. A member that has a log passes, and so does one that joins a cluster, which gets the data from there.
base::Result<> check_for_misplaced_data(const config::Config& config, const std::string& former_data_dir,
                                        base::Env& env);

}  // namespace etcdpp::server
