// This is hop 7 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/member/loops/wal_loop.h>

#include <algorithm>
#include <iterator>
#include <limits>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/no_space.h>
#include <etcdpp/state/known_bugs.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::server {

WalLoop::WalLoop(std::unique_ptr<wal::Wal> log, StorageAcknowledgements& acknowledgements, SnapshotStorage& snapshots, const base::Clock& clock,
                 std::unique_ptr<repair::PromiseFile> promises, std::function<void()> wake)
    : log_(std::move(log)),
      promises_(std::move(promises)),
      acknowledgements_(acknowledgements),
      snapshots_(snapshots),
      clock_(clock),
      mailbox_(std::numeric_limits<std::size_t>::max()),
      wake_(std::move(wake)),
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
  send(std::move(message), awaited);
}

void WalLoop::release(wal::SnapshotMarker marker, std::function<void()> released) {
  send(Release{std::move(marker), std::move(released)});
}

void WalLoop::amend(std::function<void(repair::Promises&)> change, std::function<void()> done) {
  send(Amendment{std::move(change), std::move(done)});
}

void WalLoop::send(Work work, bool awaited) {
  mailbox_.push_always(std::move(work));
  if (!awaited) return;
  awaited_ = true;
  wake_();
}

base::Result<bool> WalLoop::step() {
  awaited_ = false;
  if (deletion_ && deletion_->detected()) {
    mailbox_.take(taken_);
    seal_at_ = base::Instant::max();
    return false;
  }
  const base::Instant begin = clock_.now();
  step_began_.store(begin, std::memory_order_relaxed);
  base::Result<bool> stepped = write_queued();
  step_began_.store(base::Instant::max(), std::memory_order_relaxed);
  const base::Instant end = clock_.now();
  if (end - begin > kStall) stall_remembered_until_ = end + kStallMemory;
  stalled_recently_.store(end < stall_remembered_until_, std::memory_order_relaxed);
  if (!stepped && deletion_ && deletion_->check()) return false;
  return stepped;
}

base::Duration WalLoop::pending_write() const {
  const base::Instant now = clock_.now();
  return now - std::min(now, step_began_.load(std::memory_order_relaxed));
}

base::Result<bool> WalLoop::write_queued() {
  const bool took = mailbox_.take(taken_);
  if (!took && without_room_.empty()) return seal_if_due();
  const std::size_t waited = without_room_.size();
  taken_.insert(taken_.begin(), std::make_move_iterator(without_room_.begin()), std::make_move_iterator(without_room_.end()));
  without_room_.clear();
  for (Work& work : taken_) {
    if (auto* release = std::get_if<Release>(&work)) {
      ETCDPP_TRY(write_marker(*release));
      continue;
    }
    if (const auto* amendment = std::get_if<Amendment>(&work)) {
      ETCDPP_TRY(change_promises(amendment->change));
      if (amendment->done) amendment->done();
      continue;
    }
    ETCDPP_ASSIGN(const bool written, without_room_.empty() ? write(std::get<raft::Message>(work)) : false);
    if (!written) without_room_.push_back(std::move(work));
  }
  ETCDPP_TRY(sync_and_acknowledge());
  ETCDPP_TRY(seal_if_due());
  lacks_room_.store(!without_room_.empty(), std::memory_order_relaxed);
  locked_segments_.store(log_->locked_segments(), std::memory_order_relaxed);
  return took || without_room_.size() < waited;
}

base::Result<bool> WalLoop::write(raft::Message& message) {
  ETCDPP_ASSIGN(const bool fits, log_->make_room(message.entries));
  if (!fits) return false;
  if (message.term != 0) message.commit = std::max(message.commit, least_commit_);
  ETCDPP_ASSERT(message.term == 0 || !written_ || std::pair(message.term, message.vote) >= *written_, "terms and votes reach the WAL in their order");
  if (message.snapshot) {
    ETCDPP_ASSIGN(const bool installed, install(message));
    if (!installed) return false;
  } else {
    ETCDPP_TRY(log_->append({message.term, message.vote, message.commit}, message.entries));
    ETCDPP_ASSERT(message.entries.empty() || log_->needs_sync(), "new entries call for a sync");
  }
  if (message.term != 0) written_.emplace(message.term, message.vote);
  waiting_.push_back(std::move(message.responses));
  return true;
}

base::Result<> WalLoop::write_marker(Release& release) {
  // There is already a hard state that commits the marker, unless it waits for room. The marker must not wait behind it, because
  // the segments that it releases may be the only room there is. Its entries are applied, so they are committed and in this log.
  if (!without_room_.empty()) {
    least_commit_ = release.marker.index;
    ETCDPP_TRY(log_->commit_up_to(least_commit_));
  }
  ETCDPP_TRY(sync_and_acknowledge());
  // A start reads from the last marker, so an older one must not follow that of a newer state.
  if (release.marker.index > installed_index_ || has_bug(KnownBug::kOlderMarker)) {
    ETCDPP_TRY(log_->save_snapshot(release.marker));
    ETCDPP_TRY(log_->release_to(release.marker.index));
  }
  release.released();
  return {};
}

DiskSpace WalLoop::room() const {
  if (lacks_room_.load(std::memory_order_relaxed)) return DiskSpace::kNone;
  const wal::Preallocator& next_segment = log_->preallocator();
  return next_segment.lacks_space() && log_->room_in_segment() < next_segment.segment_size() / 4 ? DiskSpace::kReserve : DiskSpace::kEnough;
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
base::Result<bool> WalLoop::install(raft::Message& message) {
  ETCDPP_TRY(sync_and_acknowledge());
  const raft::SnapshotMetadata& metadata = message.snapshot->metadata;
  ETCDPP_ASSERT(metadata.index > installed_index_, "snapshots are installed in ascending order");
  ETCDPP_ASSERT(message.commit >= metadata.index, "the marker of a snapshot is written with the hard state that makes it valid");
  const base::Result<> ready = snapshots_.before_marker(metadata);
  if (!ready && base::is_no_space(ready.error())) return false;
  ETCDPP_TRY(ready);
  ETCDPP_FAILPOINT("raftBeforeWALSaveSnaphot");
  ETCDPP_TRY(change_promises([](repair::Promises& promises) { promises.log_has_history = false; }));
  ETCDPP_TRY(log_->append_snapshot({metadata.index, metadata.term, metadata.conf_state}));
  ETCDPP_TRY(log_->append({message.term, message.vote, message.commit}, {}));
  ETCDPP_TRY(log_->append({}, message.entries));
  ETCDPP_TRY(log_->sync());
  installed_index_ = metadata.index;
  snapshot_waits_.store(false, std::memory_order_release);
  ETCDPP_TRY(snapshots_.after_marker());
  ETCDPP_TRY(log_->release_to(metadata.index));
  ETCDPP_FAILPOINT("raftAfterWALRelease");
  return true;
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
  ETCDPP_TRY(keep_promises());
  // A full segment calls for a sync too, although its records are durable.
  ETCDPP_ASSERT(!log_->needs_sync() || segment_full_, "records are synced before they are acknowledged");
  ETCDPP_ASSERT(!promises_ || !written_ || *written_ == std::pair(promises_->promises()->term, promises_->promises()->vote),
                "the promises have a term and a vote before these are acknowledged");
  for (auto& responses : waiting_) acknowledgements_.append_durable(std::move(responses));
  waiting_.clear();
  return {};
}

// The log comes first, so that a log that has less than the promises is always damaged.
base::Result<> WalLoop::keep_promises() {
  if (!promises_) return {};
  const repair::Promises& kept = *promises_->promises();
  const auto [term, vote] = written_.value_or(std::pair(kept.term, kept.vote));
  if (term == kept.term && vote == kept.vote && log_->tail_name() == promised_segment_) return {};
  promised_segment_ = log_->tail_name();
  repair::Promises next = kept;
  next.term = term;
  next.vote = vote;
  next.segment = wal::parse_segment_name(promised_segment_)->sequence;
  return promises_->write(std::move(next));
}

base::Result<> WalLoop::change_promises(const std::function<void(repair::Promises&)>& change) {
  if (!promises_) return {};
  repair::Promises next = *promises_->promises();
  change(next);
  return next == *promises_->promises() ? base::Result<>() : promises_->write(std::move(next));
}

}  // namespace etcdpp::server
