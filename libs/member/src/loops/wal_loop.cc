// This is hop 7 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/member/loops/wal_loop.h>

#include <algorithm>
#include <limits>

#include <etcdpp/base/failpoint.h>
#include <etcdpp/state/known_bugs.h>

namespace etcdpp::server {

WalLoop::WalLoop(std::unique_ptr<wal::Wal> log, StorageAcknowledgements& acknowledgements, SnapshotStorage& snapshots, const base::Clock& clock)
    : log_(std::move(log)),
      acknowledgements_(acknowledgements),
      snapshots_(snapshots),
      clock_(clock),
      mailbox_(std::numeric_limits<std::size_t>::max()),
      seal_at_(log_->needs_seal() ? clock.now() : base::Instant::max()) {}

bool WalLoop::is_awaited(const raft::Message& message) {
  for (const raft::Entry& entry : message.entries)
    if (entry.type != raft::EntryType::kNormal || open_change_ == raft::kNoLimit) open_change_ = entry.index;
  const bool change_was_open = open_change_ != 0;
  if (message.commit >= open_change_) open_change_ = 0;
  const std::pair term_and_vote(message.term, message.vote);
  const bool votes = message.term != 0 && std::exchange(term_and_vote_, term_and_vote) != term_and_vote;
  return !message.entries.empty() || !message.responses.empty() || message.snapshot || votes || change_was_open || segment_full_;
}

void WalLoop::append(raft::Message message) {
  if (message.snapshot) snapshot_waits_.store(true, std::memory_order_release);
  const bool awaited = is_awaited(message);
  mailbox_.push_always(std::move(message));
  if (awaited) awaited_ = true;
}

void WalLoop::release(wal::SnapshotMarker marker, std::function<void()> released) {
  mailbox_.push_always(Release{std::move(marker), std::move(released)});
  awaited_ = true;
}

base::Result<bool> WalLoop::step() {
  awaited_ = false;
  if (!mailbox_.take(taken_)) return seal_if_due();
  for (Work& work : taken_) {
    if (auto* message = std::get_if<raft::Message>(&work)) {
      if (message->snapshot) ETCDPP_TRY(install(*message));
      else ETCDPP_TRY(log_->append({message->term, message->vote, message->commit}, message->entries));
      waiting_.push_back(std::move(message->responses));
      continue;
    }
    // There is already a hard state that commits the marker, and everything before it is durable.
    Release& release = std::get<Release>(work);
    ETCDPP_TRY(sync_and_acknowledge());
    // A start reads from the last marker, so an older one must not follow that of a newer state.
    if (release.marker.index > installed_index_ || has_bug(KnownBug::kOlderMarker)) {
      ETCDPP_TRY(log_->save_snapshot(release.marker));
      ETCDPP_TRY(log_->release_to(release.marker.index));
    }
    release.released();
  }
  ETCDPP_TRY(sync_and_acknowledge());
  ETCDPP_TRY(seal_if_due());
  return true;
}

// Later syncs do not move the time, so a busy member sets its alarm, and writes a seal alone, only once per kSealDelay.
base::Result<bool> WalLoop::seal_if_due() {
  const base::Instant now = clock_.now();
  if (now < seal_at()) {
    if (seal_at() == base::Instant::max() && log_->needs_seal()) seal_at_ = now + kSealDelay;
    return false;
  }
  seal_at_ = base::Instant::max();
  ETCDPP_TRY(log_->seal());
  return true;
}

// A crash leaves either a log without a valid marker, and then the old state is still there; or one that continues after
// the marker, and then the new state is there.
base::Result<> WalLoop::install(raft::Message& message) {
  ETCDPP_TRY(sync_and_acknowledge());
  const raft::SnapshotMetadata& metadata = message.snapshot->metadata;
  ETCDPP_TRY(snapshots_.before_marker(metadata));
  ETCDPP_TRY(log_->append_snapshot({metadata.index, metadata.term, metadata.conf_state}));
  ETCDPP_TRY(log_->append({message.term, message.vote, message.commit}, {}));
  ETCDPP_TRY(log_->append({}, message.entries));
  ETCDPP_TRY(log_->sync());
  installed_index_ = metadata.index;
  snapshot_waits_.store(false, std::memory_order_release);
  ETCDPP_TRY(snapshots_.after_marker());
  return log_->release_to(metadata.index);
}

base::Duration WalLoop::present_sync() const {
  return clock_.now() - synced_at_.load(std::memory_order_relaxed) < kRest ? recent_sync() : base::Duration{};
}

base::Result<> WalLoop::sync_and_acknowledge() {
  if (log_->needs_sync()) {
    ETCDPP_FAILPOINT("raftBeforeSave");
    const base::Instant begin = clock_.now();
    ETCDPP_TRY(log_->sync());
    const auto before = recent_sync_.load(std::memory_order_relaxed);
    // A single slow sync, caused by the device's cache or a busy host, does not make the disk count as slow. Several in
    // a row do.
    const auto most = before == 0 ? std::numeric_limits<base::Duration::rep>::max() : 4 * before;
    const base::Instant end = clock_.now();
    const auto took = std::min((end - begin).count(), most);
    synced_at_.store(end, std::memory_order_relaxed);
    recent_sync_.store(before == 0 ? took : before + (took - before) / 8, std::memory_order_relaxed);
    segment_full_ = log_->needs_sync();
    ETCDPP_FAILPOINT("raftAfterSave");
  }
  for (auto& responses : waiting_) acknowledgements_.append_durable(std::move(responses));
  waiting_.clear();
  return {};
}

}  // namespace etcdpp::server
