#pragma once

#include <mutex>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::server {

/// Drops the Raft messages through which a shadow could disturb the leader. Raft tolerates the loss of any message.
///
/// - A message from an older term is dropped, because the response would make its sender step down.
/// - After each heartbeat response, a leader resends the entries or the snapshot that the follower lacks. So these
///   responses are withheld while the shadow's disk is full, and for a growing time after each snapshot that it
///   does not acknowledge.
///
/// Threads: any. It does no I/O.
class ShadowMessageFilter {
 public:
  static constexpr base::Duration kMinSnapshotPause = std::chrono::seconds(1);
  static constexpr base::Duration kMaxSnapshotPause = std::chrono::minutes(5);
  /// With a full disk, one response passes per interval, because only a new attempt shows whether a snapshot fits.
  static constexpr base::Duration kFullDiskInterval = std::chrono::seconds(10);

  bool admits_incoming(const raft::Message& message, raft::Term own_term, base::Instant now);
  bool admits_outgoing(const raft::Message& message, bool disk_is_full, base::Instant now);

 private:
  std::mutex mutex_;
  base::Duration snapshot_pause_ ETCDPP_GUARDED_BY(mutex_){};
  base::Instant silent_until_ ETCDPP_GUARDED_BY(mutex_){};
  base::Instant last_response_ ETCDPP_GUARDED_BY(mutex_){};
};

}  // namespace etcdpp::server
