#pragma once

#include <string>

#include <etcdpp/config/config.h>
#include <etcdpp/repair/decision.h>
#include <etcdpp/repair/examine.h>

namespace etcdpp::server {

/// The sentences that say why a damaged member does not repair itself, and what the operator does next.
std::string repair_advice(const config::Config& config, base::Env& env, repair::Reason reason,
                          const repair::Examination& found);

}  // namespace etcdpp::server
