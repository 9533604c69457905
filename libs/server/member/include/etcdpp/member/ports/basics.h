#pragma once

#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/config/config.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/metrics/member_metrics.h>

namespace etcdpp::server {

/// What every service of a member uses, whatever it serves.
///
/// Threads: any. Ownership: this only refers to parts of the member, which must outlive whoever has a copy.
struct Basics {
  const config::Config& config;
  const base::Clock& clock;
  base::Logger& logger;
  /// Here services count what they do.
  MemberMetrics& metrics;
  /// Here services report that the database cannot be read, which leads to a repair (Failure::note_failed_read).
  Failure& failure;
};

}  // namespace etcdpp::server
