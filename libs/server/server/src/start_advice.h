#pragma once

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// Adds the setting and the next step to an error that has ended a start: about a port, a directory that cannot be
/// written, a TLS file, or the list of members. Other errors have both already, and stay as they are.
base::Error with_next_step(base::Error error, const config::Config& config, base::Env& env);

}  // namespace etcdpp::server
