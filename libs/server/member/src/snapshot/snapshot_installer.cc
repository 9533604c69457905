#include <etcdpp/member/snapshot/snapshot_installer.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/failpoint.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/small_buckets.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::server {

namespace {

/// How often raft is asked again while there is no leader.
constexpr int kTries = 20;
/// For how long snapshots are refused after one that had no room, unless the free space grows by more than it wavers.
constexpr base::Duration kHopelessFor = std::chrono::seconds(10);
constexpr base::Duration kNextOfferWithin = std::chrono::seconds(4);
constexpr std::uint64_t kWavering = 1u << 20;

bool same_members(raft::ConfState a, raft::ConfState b) {
  for (raft::ConfState* state : {&a, &b}) {
    std::ranges::sort(state->voters);
    std::ranges::sort(state->learners);
  }
  return a.voters == b.voters && a.learners == b.learners;
}

}  // namespace

base::Result<std::shared_ptr<ReceivedSnapshot>> SnapshotInstaller::begin(std::uint64_t cluster_id, const raft::SnapshotMetadata& metadata,
                                                                             proto::DatabaseForm form) {
  if (is_hopeless()) return base::Error(backend::Errc::kNoSpace, ports_.config.effective_data_dir() + " has no more room than at the last attempt");
  if (underway_.exchange(true)) return base::Error(Errc::kSnapshotUnderway);
  // Apply may still be busy with a long entry, and not have taken the last snapshot.
  if (ports_.present.get()->opened_index() < accepted_index_) {
    underway_ = false;
    return base::Error(Errc::kSnapshotUnderway);
  }
  const std::shared_ptr<backend::Backend> present = ports_.present.backend();
  const std::uint64_t free = free_space();
  auto begun = ReceivedSnapshot::begin(ports_.state_options(), *present, cluster_id, metadata, form);
  if (!begun) {
    if (ReceivedSnapshot::is_lack_of_room(begun.error())) note_lack_of_room(free);
    underway_ = false;
    return begun.error();
  }
  const std::shared_ptr<ReceivedSnapshot> received(begun->release(), [this, present, free](ReceivedSnapshot* over) {
    if (over->lacked_room()) note_lack_of_room(free);
    {
      const std::lock_guard lock(mutex_);
      arriving_ = nullptr;
    }
    delete over;
    underway_ = false;
  });
  const std::lock_guard lock(mutex_);
  arriving_ = received.get();
  return received;
}

std::uint64_t SnapshotInstaller::free_space() const { return ports_.env.free_space(ports_.config.effective_data_dir()).value_or(0); }

bool SnapshotInstaller::lacks_room() {
  if (stuck_at_ != ports_.member.applied) return false;
  const std::lock_guard lock(mutex_);
  return underway_ || ports_.clock.now() < hopeless_until_ + kNextOfferWithin;
}

bool SnapshotInstaller::is_hopeless() {
  if (!lacks_room()) return false;
  const std::uint64_t free = free_space();
  const std::lock_guard lock(mutex_);
  return free <= too_little_ + kWavering && ports_.clock.now() < hopeless_until_;
}

void SnapshotInstaller::note_lack_of_room(std::uint64_t free) {
  stuck_at_ = ports_.member.applied.load();
  const std::lock_guard lock(mutex_);
  too_little_ = free;
  hopeless_until_ = ports_.clock.now() + kHopelessFor;
}

void SnapshotInstaller::end(std::shared_ptr<ReceivedSnapshot> received, raft::Message message, Done done) {
  const base::Result<> prepared = prepare(received);
  received.reset();  // raft's decision may come at once, and the sender may then send another snapshot
  if (!prepared) return done(prepared.error());
  offer(std::move(message), kTries, std::move(done));
}

base::Result<> SnapshotInstaller::prepare(const std::shared_ptr<ReceivedSnapshot>& received) {
  ETCDPP_TRY(received->finish());
  ports_.metrics.received_database_save.observe(ports_.clock.now() - received->begun());
  ports_.metrics.received_database_sync.observe(received->last_sync());
  ETCDPP_ASSIGN(std::shared_ptr<AppliedState> next, received->open());
  if (!same_members(next->membership.conf_state(), received->metadata().conf_state))
    return base::Error(Errc::kBadSnapshot, "the members in the database are not those in the message");
  const std::lock_guard lock(mutex_);
  offer_ = {received, std::move(next)};
  return {};
}

void SnapshotInstaller::offer(raft::Message message, int tries, Done done) {
  raft::Message copy = message;
  ports_.offer_to_raft(std::move(copy), [this, message = std::move(message), tries, done = std::move(done)](base::Result<bool> accepted) mutable {
    if (!accepted && accepted.error().code == Errc::kNoLeader && tries > 0) {
      ports_.retry_later([this, message = std::move(message), tries, done = std::move(done)]() mutable {
        offer(std::move(message), tries - 1, std::move(done));
      });
      return;
    }
    if (!accepted || !*accepted) dismiss();
    if (!accepted) return done(accepted.error());
    if (!*accepted) ports_.logger.info("ignored a snapshot from another member, because it is not needed any more", {{"snapshot-index", message.snapshot->metadata.index}});
    done({});
  });
}

void SnapshotInstaller::dismiss() {
  auto refused = std::make_shared<Offer>();
  {
    const std::lock_guard lock(mutex_);
    *refused = std::exchange(offer_, {});
  }
  ports_.dispose(std::move(refused));
}

void SnapshotInstaller::cancel() {
  const std::lock_guard lock(mutex_);
  if (arriving_ != nullptr) arriving_->cancel();
}

base::Result<> SnapshotInstaller::before_marker(const raft::SnapshotMetadata& metadata) {
  std::shared_ptr<AppliedState> next;
  {
    const std::lock_guard lock(mutex_);
    if (!offer_.next || offer_.received->metadata().index != metadata.index)
      return base::Error(Errc::kBadSnapshot, "raft has accepted a snapshot whose database is not here");
    next = offer_.next;
    // After the marker, a start needs the file.
    offer_.received->keep();
  }
  accepted_index_ = metadata.index;
  ports_.metrics.installing_snapshot = true;
  // A periodic snapshot that is under way ends here, too.
  ports_.committer.pause();
  ETCDPP_FAILPOINT("installationBeforeSnapFile");
  ETCDPP_FAILPOINT("raftBeforeSaveSnap");
  return wal::write_snapshot_file(ports_.env, ports_.config.snap_dir(), {.data = store_document(next->membership), .metadata = metadata});
}

base::Result<> SnapshotInstaller::after_marker() {
  ETCDPP_FAILPOINT("installationAfterMarker");
  ETCDPP_FAILPOINT("raftAfterSaveSnap");
  ETCDPP_FAILPOINT("applyBeforeOpenSnapshot");
  Offer installed;
  {
    const std::lock_guard lock(mutex_);
    installed = std::exchange(offer_, {});
  }
  const std::shared_ptr<backend::Backend> old = ports_.present.backend();
  ETCDPP_TRY(installed.next->backend->replace(*old));
  ETCDPP_FAILPOINT("installationAfterRename");
  ETCDPP_FAILPOINT("applyAfterOpenSnapshot");
  ports_.logger.info("applySnapshot: opened snapshot backend", {{"snapshot-index", installed.next->opened_index()}});
  ETCDPP_FAILPOINT("raftBeforeApplySnap");
  ports_.install(std::move(installed.next));
  ETCDPP_FAILPOINT("raftAfterApplySnap");
  return {};
}

}  // namespace etcdpp::server
