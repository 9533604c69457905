#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// Refuses to create a new cluster if a member's data lie nearby, which suggests a wrong --data-dir. Clients would
/// mistake the empty store for the real one. etcdppd calls this before it starts a member; it changes nothing.
///
/// It looks for a member in the directory above the data directory, in those right below it, and in `former_data_dir`
/// unless that is empty. Directories beside the data directory do not count, because several members may share a
/// parent. The check is skipped for a member that has a WAL or joins an existing cluster.
base::Result<> check_for_misplaced_data(const config::Config& config, const std::string& former_data_dir,
                                        base::Env& env);

}  // namespace etcdpp::server
