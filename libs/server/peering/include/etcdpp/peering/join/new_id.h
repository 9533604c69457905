#pragma once

#include <memory>
#include <optional>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/datadir/bootstrap.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::server {

/// Obtains a new ID for a member that has run before and lost its WAL, or that has an unfinished replacement
/// (--self-repair=replace).
///
/// It asks the leader to remove the old ID and add a learner. Meanwhile it listens on the peer port, which must be
/// free, so that the leader can confirm the request. The result is empty if there is nothing to replace.
///
/// It blocks, and logs why, while the cluster has no quorum or its leader does not run etcdpp.
base::Result<std::optional<Joining>> ask_for_new_id(const config::Config& config, base::Env& env,
                                                    const std::shared_ptr<net::Tls>& tls, const base::Clock& clock,
                                                    base::Logger& logger);

}  // namespace etcdpp::server
