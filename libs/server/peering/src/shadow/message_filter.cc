#include <etcdpp/peering/shadow/message_filter.h>

#include <algorithm>

namespace etcdpp::server {

bool ShadowMessageFilter::admits_incoming(const raft::Message& message, raft::Term own_term, base::Instant now) {
  if (message.term < own_term) return false;
  if (message.type == raft::MessageType::kSnap) {
    const std::lock_guard lock(mutex_);
    snapshot_pause_ = std::clamp<base::Duration>(2 * snapshot_pause_, kMinSnapshotPause, kMaxSnapshotPause);
    silent_until_ = now + snapshot_pause_;
  }
  return true;
}

bool ShadowMessageFilter::admits_outgoing(const raft::Message& message, bool disk_is_full, base::Instant now) {
  const std::lock_guard lock(mutex_);
  if (message.type == raft::MessageType::kAppResp && !message.reject) {
    snapshot_pause_ = {};
    silent_until_ = {};
  }
  if (message.type != raft::MessageType::kHeartbeatResp) return true;
  if (now < silent_until_ || (disk_is_full && now < last_response_ + kFullDiskInterval)) return false;
  last_response_ = now;
  return true;
}

}  // namespace etcdpp::server
