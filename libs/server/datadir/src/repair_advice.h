#pragma once

#include <string>

#include <etcdpp/config/config.h>
#include <etcdpp/repair/decision.h>
#include <etcdpp/repair/examine.h>

namespace etcdpp::server {

/// The sentences that say why a damaged member does not repair itself, and what the operator does next. They replace
/// the next step of the `cause`.
std::string repair_advice(const config::Config& config, base::Env& env, repair::Reason reason,
                          const repair::Examination& found, const base::Error& cause);

/// Whether a start has failed because the WAL ends too early, which --force-truncate-wal overrides.
bool is_truncated_wal(const base::Error& cause);

}  // namespace etcdpp::server
