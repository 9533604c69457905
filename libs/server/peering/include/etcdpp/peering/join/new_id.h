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

/// Gets a new id for a member without a log that has run before, or has a wish (--self-repair=replace).
///
/// It asks the leader to remove the old id and to add a learner (state/replacement.h). Meanwhile it answers at the peer
/// port, but only to confirm that wish. The result is empty if there is nothing to replace; ask_cluster() then decides.
///
/// Threads: it waits for as long as the others have no majority or no leader of etcdpp, and logs why. The peer port
/// must not be bound. The errors are single lines that say what to do.
base::Result<std::optional<Joining>> ask_for_new_id(const config::Config& config, base::Env& env,
                                                    const std::shared_ptr<net::Tls>& tls, const base::Clock& clock,
                                                    base::Logger& logger);

}  // namespace etcdpp::server
