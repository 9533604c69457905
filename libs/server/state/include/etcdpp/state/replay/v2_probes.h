#pragma once

#include <cstdint>
#include <string>

#include <etcdpp/mvcc/store.h>

namespace etcdpp::server {

/// Releases up to 0.3.0 applied each health probe of etcd's v2 API as a put of the empty key, which took a revision
/// (proto::is_v2_probe). This is what a replay knows about such probes.
struct V2Probes {
  /// Those that the database had applied as puts before the replay began.
  std::int64_t stored = 0;
  /// Those that the replay has skipped.
  std::int64_t skipped = 0;

  /// Whether they can be the reason why a member has recorded another revision than the replay has reached.
  bool explain(std::int64_t recorded, std::int64_t replayed) const {
    return replayed - stored <= recorded && recorded <= replayed + skipped;
  }
  /// What they mean for the user of the replayed state. It is empty if there are none.
  std::string warning() const;
};

/// Counts V2Probes::stored. No client can write or delete the empty key, so its version tells. Threads: that of apply.
std::int64_t count_stored_v2_probes(const mvcc::Store& store);

}  // namespace etcdpp::server
