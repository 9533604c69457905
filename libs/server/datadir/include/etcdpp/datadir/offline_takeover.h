#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// The data directory of an etcd member that does not run.
struct OfflineTakeover {
  base::Env& env;
  const base::Clock& clock;
  /// Gets the progress of the copy, once a second.
  base::Logger& logger;
  std::string data_dir;
  std::string wal_dir{};  ///< empty: `<data_dir>/member/wal`
};

/// What is taken over.
struct TakenOver {
  std::uint64_t member_id = 0, cluster_id = 0;
  std::uint64_t consistent_index = 0;
  std::uint64_t rows = 0;  ///< the rows that try_takeover() has read; 0 if an interrupted takeover has copied them
};

/// Does what the first start of etcdppd does with such a directory, but starts nothing (`etcdppctl migrate --from-etcd`). etcd's database stays
/// in its place until the new one is complete, and is then kept under another name. The same guarantees hold after a crash, and the same
/// cases are refused, with the same messages (docs/operations/takeover.md). Threads: one. It is an error if there is nothing to take over.
base::Result<TakenOver> take_over_offline(const OfflineTakeover& what);

/// Reads everything that take_over_offline() would read, and returns its result or its error. It changes nothing.
base::Result<TakenOver> try_takeover(const OfflineTakeover& what, const std::function<void(std::uint64_t done, std::uint64_t total)>& progress);

}  // namespace etcdpp::server
