// This is hop 10 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/state/apply/apply_loop.h>

#include <algorithm>

#include <fmt/format.h>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/proto/v2_request.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/known_bugs.h>
#include <etcdpp/state/small_buckets.h>

#include "conf_change.h"
#include "conf_state_json.h"

namespace etcdpp::server {

namespace {

/// After a crash, the entries since the last commit are applied again. A commit is due when they have taken this long.
constexpr base::Duration kLongestReplay = std::chrono::milliseconds(200);
/// An idle loop is stepped at this interval, for what its owner does after each step.
constexpr base::Duration kIdleStep = std::chrono::seconds(1);

std::uint64_t epoch_of(const base::Clock& clock) { return static_cast<std::uint64_t>(clock.wall_milliseconds()); }

}  // namespace

ApplyLoop::ApplyLoop(ApplyState state, std::string storage_version, Ports ports)
    : state_(state),
      ports_(std::move(ports)),
      applier_(*state_),
      applied_index_(state_->backend.opened().consistent_index),
      applied_term_(state_->backend.opened().term),
      published_index_(applied_index_),
      storage_version_(std::move(storage_version)) {
  mailbox_.wake_with(ports_.wake);
  state_sums_.begin(epoch_of(state_->clock));
  publish_users();
  publish_facts();
}

bool ApplyLoop::step(Entries entries) {
  entries_ = entries;
  woken_ = false;
  if (mailbox_.take(taken_))
    for (Work& work : taken_) queue_.push_back(std::move(work));
  bool did = false;
  const base::Instant began = queue_.empty() ? base::Instant::max() : state_->clock.now();
  const std::uint64_t applied_before = applied_index_;
  waits_for_commit_.store(false, std::memory_order_relaxed);
  while (!queue_.empty() && !ports_.failure.failed()) {
    if (auto* message = std::get_if<raft::Message>(&queue_.front())) {
      if (state_->backend.saturated() && !is_replaced(*message)) {
        waits_for_commit_.store(true, std::memory_order_relaxed);
        ports_.listener.on_commit_due();
        break;
      }
      if (!apply_message(*message)) break;
    } else if (auto* task = std::get_if<Task>(&queue_.front())) {
      (*task)(*this);
    } else {
      replace_state(std::move(std::get<StatePointer>(queue_.front())));
    }
    queue_.pop_front();
    did = true;
  }
  if (ports_.failure.failed()) return false;
  waits_.notice_applied(applied_index_);
  const base::Instant now = state_->clock.now();
  if (applied_index_ != applied_before) unfrozen_work_ += now - began;
  // Members, alarms and versions change rarely, and are the first thing that a reader of the file wants to know.
  if (facts_changed_ || unfrozen_work_ > kLongestReplay ? state_->backend.freeze() : state_->backend.freeze_if_due(now)) note_frozen();
  step_due_.store(waits_.empty() ? std::min(now + kIdleStep, state_->backend.freeze_due_at().value_or(base::Instant::max())) : now, std::memory_order_relaxed);
  // When a buffer is committed, the newest View no longer needs it, and a compaction may begin.
  if (const std::uint64_t committed = state_->backend.committed_index(); committed != seen_committed_index_) {
    ETCDPP_ASSERT(committed <= applied_index_ || has_bug(KnownBug::kIndexBeforeEntry), "the database commits only applied entries");
    seen_committed_index_ = committed;
    publish_due_ = true;
  }
  const base::Instant compaction_began = state_->clock.now();
  if (state_->store.step_compaction()) {
    state_->metrics.index_compaction_pause.observe(milliseconds(state_->clock.now() - compaction_began));
    publish_due_ = true;
    did = true;
  }
  if (publish_due_ || applied_index_ != published_index_) publish();
  ETCDPP_ASSERT(published_index_ == applied_index_, "a write is visible before it is answered");
  answers_.flush();
  if (!acknowledgements_.empty()) {
    ports_.raft.apply_done(std::exchange(acknowledgements_, {}));
    for (auto& [waiter, result] : std::exchange(membership_answers_, {})) ports_.raft.answer_later(std::move(waiter), std::move(result));
  }
  return did;
}

void ApplyLoop::tick(base::Instant now) {
  if (now >= step_due_.load(std::memory_order_relaxed)) post([now](ApplyLoop& loop) { loop.waits_.end_late(now); });
}

void ApplyLoop::note_frozen() {
  frozen_index_.store(applied_index_, std::memory_order_relaxed);
  unfrozen_work_ = {};
  publish_due_ = true;
  ports_.listener.on_commit_due();
}

void ApplyLoop::install(StatePointer next) {
  installing_index_.store(next->opened_index(), std::memory_order_release);
  mailbox_.push_always(Work(std::move(next)));
}

bool ApplyLoop::is_replaced(const raft::Message& message) const {
  return message.entries.empty() || message.entries.back().index <= installing_index_.load(std::memory_order_acquire);
}

void ApplyLoop::replace_state(StatePointer next) {
  // Those who wait for a compaction go on waiting for it in the new state, which has the same ones.
  auto waiting = state_->store.compaction().take_waiting();
  const ApplySettings settings = *state_;
  StatePointer old = ports_.listener.replace_state(next);
  state_.emplace(*next, settings);
  for (auto& done : waiting) state_->store.compaction().when_idle(std::move(done));
  applied_index_ = next->opened_index();
  applied_term_ = next->opened_term();
  ports_.waiters.snapshot_applied();
  storage_version_ = next->storage_version;
  seen_committed_index_ = 0;
  state_sums_.begin(epoch_of(state_->clock));
  raising_no_space_ = false;
  ports_.member.raised_no_space = false;
  facts_changed_ = true;
  if (state_->logins != nullptr) state_->logins->end_all();
  ports_.member.applied_term = 0;
  state_->store.publish(applied_index_);
  ports_.listener.on_replaced(state_->store.revision(), std::move(old));
  state_->metrics.installing_snapshot = false;
  state_->logger.info("applied snapshot that another member had sent",
                      {{"snapshot-index", applied_index_}, {"current-rev", state_->store.revision()}});
  publish();
}

void ApplyLoop::publish() {
  publish_due_ = false;
  published_index_ = applied_index_;
  const bool new_term = ports_.member.applied_term != applied_term_;
  if (new_term) ports_.member.applied_term = 0;
  state_->store.publish(applied_index_);
  if (new_term) ports_.member.applied_term = applied_term_;
  publish_users();
  if (state_->store.compaction().published()) ports_.listener.on_commit_due();
  if (std::exchange(facts_changed_, false)) publish_facts();
  ports_.listener.on_published();
  ports_.member.applied.store(applied_index_, std::memory_order_release);
  ports_.listener.on_applied(applied_index_, answers_);
}

void ApplyLoop::publish_users() {
  ports_.member.auth_revision.store(state_->users.state().revision(), std::memory_order_release);
  ports_.member.auth_enabled.store(state_->users.state().enabled(), std::memory_order_release);
}

void ApplyLoop::publish_facts() {
  const MemberRecord* const own = state_->membership.find(state_->local_member_id);
  ports_.member.learner.store(own && own->is_learner, std::memory_order_relaxed);
  if (own && !own->is_learner) ports_.member.shadow = false;
  auto facts = std::make_shared<const ClusterFacts>(ClusterFacts{state_->membership, state_->alarms, storage_version_});
  {
    std::lock_guard lock(facts_mutex_);
    facts_ = std::move(facts);
  }
  ports_.listener.on_membership(state_->membership);
}

std::shared_ptr<const ClusterFacts> ApplyLoop::facts() const {
  std::lock_guard lock(facts_mutex_);
  return facts_;
}

void ApplyLoop::set_storage_version(std::string version) {
  storage_version_ = std::move(version);
  if (Version::parse(storage_version_) == kEtcd35) state_->backend.buffer().erase(backend::Bucket::kMeta, backend::meta_key::kStorageVersion);
  else state_->backend.buffer().put(backend::Bucket::kMeta, backend::meta_key::kStorageVersion, storage_version_);
  facts_changed_ = publish_due_ = true;
  state_->logger.info("updated storage version", {{"new-storage-version", storage_version_}});
}

bool ApplyLoop::apply_message(raft::Message& message) {
  for (const raft::Entry& entry : message.entries) {
    if (ports_.failure.failed()) return false;
    // Raft delivers some entries again after a restart. The database already has them.
    // Those that a snapshot contains are left out, too.
    if (entry.index <= applied_index_ || entry.index <= installing_index_.load(std::memory_order_acquire)) continue;
    if (entry.index != applied_index_ + 1) {
      ports_.failure.report("committed entries are not consecutive",
                            base::Error(Errc::kMalformedEntry, "entry " + std::to_string(entry.index) + " follows applied index " +
                                                                   std::to_string(applied_index_)));
      return false;
    }
    long_entry_waits_.store(false, std::memory_order_relaxed);
    if (has_bug(KnownBug::kIndexBeforeEntry) || (has_bug(KnownBug::kIndexBeforeMembership) && entry.type != raft::EntryType::kNormal)) {
      state_->backend.buffer().set_applied(entry.index, entry.term);
      if (state_->backend.freeze()) ports_.listener.on_commit_due();
    }
    backend::WriteBuffer& buffer = state_->backend.buffer();
    const std::int64_t revision = state_->store.revision();
    apply_entry(entry);
    ETCDPP_ASSERT(&state_->backend.buffer() == &buffer, "the rows of an entry are committed together with its index");
    ETCDPP_ASSERT(state_->store.revision() == revision || state_->store.revision() - 1 == revision, "an entry keeps the revision, or raises it by one");
    // The entries before it count as applied, so the next step goes on here.
    if (long_entry_waits_.load(std::memory_order_relaxed)) return false;
    // An entry that stopped the member must not count as applied, because the next start has to see it again.
    if (ports_.failure.failed()) return false;
    applied_index_ = entry.index;
    if (std::exchange(applied_term_, entry.term) != entry.term) ports_.waiters.term_applied(entry.term);
    buffer.set_applied(entry.index, entry.term);
    state_sums_.note(entry.index, buffer.state_sum());
    if (state_->backend.freeze_if_due(state_->clock.now())) note_frozen();
  }
  ETCDPP_ASSERT(is_replaced(message) || message.entries.back().index <= applied_index_, "entries are applied before raft is told so");
  for (raft::Message& response : message.responses) acknowledgements_.push_back(std::move(response));
  return true;
}

void ApplyLoop::apply_entry(const raft::Entry& entry) {
  switch (entry.type) {
    case raft::EntryType::kNormal:
      ETCDPP_FAILPOINT("beforeApplyOneEntryNormal");
      apply_normal(entry);
      return;
    case raft::EntryType::kConfChange:
    case raft::EntryType::kConfChangeV2:
      ETCDPP_FAILPOINT("beforeApplyOneConfChange");
      apply_conf_change(entry);
      return;
  }
}

void ApplyLoop::apply_normal(const raft::Entry& entry) {
  if (entry.data.empty()) {
    if (ports_.member.is_leader() && entry.term == ports_.member.term.load(std::memory_order_relaxed))
      ports_.listener.on_leader_entry(entry.term);
    return;
  }
  const auto decoded = decoder_.decode(entry.data.view(), [this, &entry](const auto& request) { apply_request(entry, request); });
  if (decoded) return;
  if (decoded.error().code == Errc::kNoStack) {
    ports_.failure.report("committed entry cannot be applied now; start again when the system has free memory and threads",
                          base::Error(decoded.error().code, fmt::format("entry {}: {}", entry.index, decoded.error().context)));
    return;
  }
  leaves_out(entry, decoded.error());
}

bool ApplyLoop::leaves_out(const raft::Entry& entry, const base::Error& why) {
  const std::string which = fmt::format("entry {} of term {}, {} bytes: {}", entry.index, entry.term, entry.data.size(),
                                        why.context.empty() ? why.message() : why.context);
  if (entry.index == ports_.skipped_entry) {
    state_->logger.warn("COMMITTED ENTRY SKIPPED because --force-skip-entry names it", {{"entry", which}});
    return true;
  }
  const std::string show = base::ShellCommand("waldump").flag("--index", std::to_string(entry.index)).path(ports_.wal_directory).text();
  const std::string next_step =
      entry.type == raft::EntryType::kNormal && proto::find_v2_request(entry.data.view())
          ? fmt::format("To see it, run `{}`. Restart the etcd members without --enable-v2. Then start this member once with --force-skip-entry={}, "
                        "which changes no v3 key. If more v2 writes follow, skip each of them",
                        show, entry.index)
          : fmt::format("To see it, run `{}`. If a newer release wrote it, start that release. Otherwise, start "
                        "this member once with --force-skip-entry={}; it then continues without this entry. But if other members "
                        "have applied the entry, replace this member instead, because its data would differ from theirs",
                        show, entry.index);
  ports_.failure.report("committed entry cannot be applied", base::Error(Errc::kMalformedEntry, which).with_next_step(next_step));
  return false;
}

void ApplyLoop::apply_request(const raft::Entry& entry, const etcdserverpb::InternalRaftRequest& request) {
  if (!can_apply(request)) {
    leaves_out(entry, base::Error(Errc::kMalformedEntry, "it has no request that this release knows"));
    return;
  }
  const bool takes_long = applier_.is_long(request);
  const std::uint64_t id = request.id() != 0 ? request.id() : request.header().id();
  const bool answered = ports_.waiters.waits(id);
  if (entries_ == Entries::kShort && (takes_long || applier_.needs_disk(request, answered))) {
    long_entry_waits_.store(true, std::memory_order_release);
    return;
  }
  const Alarm own_alarm{state_->local_member_id, AlarmKind::kNoSpace};
  const bool had_alarm = request.has_alarm() && state_->alarms.active().contains(own_alarm);
  const bool refused = has_bug(KnownBug::kResultByLocalCompaction) && request.has_compaction() && !state_->store.compaction().idle();
  long_entry_runs_.store(takes_long, std::memory_order_relaxed);
  Applied applied =
      refused ? Applied{base::Error(mvcc::Errc::kCompacted)} : applier_.apply(request, entry.index, answered);
  long_entry_runs_.store(false, std::memory_order_relaxed);
  if (!applied.response && is_database_fault(applied.response.error())) {
    ports_.failure.report("database cannot be read while applying", applied.response.error());
    return;
  }
  if (const auto failed = std::exchange(state_->failed_read, std::nullopt)) {
    ports_.failure.note_failed_read(*failed);
    if (applied.response) applied.response = answer_is_unreadable(state_->store.revision());
  }
  if (request.has_alarm() || request.has_cluster_version_set() || request.has_cluster_member_attr_set() || request.has_downgrade_info_set())
    facts_changed_ = true;
  if (has_bug(KnownBug::kLocalSettingInSum) && request.has_lease_grant())
    state_->backend.buffer().add_to_sum(static_cast<std::uint64_t>(std::max(request.lease_grant().ttl(), state_->lessor->min_ttl_seconds())));
  if (const auto& alarm = request.alarm(); request.has_alarm() && alarm.action() != etcdserverpb::AlarmRequest::GET &&
                                           Alarm{alarm.memberid(), static_cast<AlarmKind>(alarm.alarm())} == own_alarm)
    ports_.member.raised_no_space = state_->alarms.active().contains(own_alarm) && ports_.waiters.is_own(id) &&
                                    (!had_alarm || ports_.member.raised_no_space);
  if (request.has_lease_revoke()) ports_.listener.on_lease_revoked(request.lease_revoke().id());
  if (request.has_cluster_version_set()) follow_cluster_version(request.cluster_version_set().ver());
  answer(id, std::move(applied));
}

void ApplyLoop::follow_cluster_version(const std::string& version) {
  const auto cluster = Version::parse(version);
  if (cluster && *cluster > own_version()) {
    ports_.failure.report("this server is older than its cluster",
                          base::Error(Errc::kMalformedEntry, fmt::format("the cluster has version {}, and this server {}; start a newer server", version, own_version().text())));
    return;
  }
  // The storage version follows without an entry of its own.
  if (storage_version_ == version || cluster == kLowestVersion) return;
  set_storage_version(version);
}

void ApplyLoop::answer(std::uint64_t id, Applied applied) {
  auto waiter = ports_.waiters.take(id);
  const bool out_of_space = !applied.response && applied.response.error().code == Errc::kNoSpace &&
                            !state_->alarms.any(AlarmKind::kNoSpace);
  if (out_of_space && !ports_.member.shadow) {
    state_->logger.warn("message exceeded backend quota; raising alarm",
                       {{"quota-size-bytes", state_->quota.limit_bytes()},
                        {"quota-size", base::human_bytes(state_->quota.limit_bytes())}});
    if (!waiter) {
      // The client of another member sent the request, but this member is over its quota too. One alarm at a time is
      // enough.
      if (!std::exchange(raising_no_space_, true))
        ports_.listener.raise_no_space([this] { post([](ApplyLoop& loop) { loop.raising_no_space_ = false; }); });
      return;
    }
    // The alarm must be active before the client gets the error.
    ports_.listener.raise_no_space([waiter = *std::move(waiter), result = std::move(applied.response)]() mutable {
      base::Executor* home = waiter.home;
      home->post([done = std::move(waiter.done), result = std::move(result)]() mutable { done(std::move(result)); });
    });
    return;
  }
  if (!waiter) return;
  if (applied.wait_for_compaction && applied.response) {
    auto held = std::make_shared<std::pair<Waiter, base::Result<ResponseMessage>>>(*std::move(waiter), std::move(applied.response));
    // The compaction ends in the commit loop. Only apply may ask for the commit that makes the end durable.
    state_->store.compaction().when_idle([this, held] {
      post([held](ApplyLoop& loop) {
        loop.state_->backend.request_commit([held](base::Result<backend::Commit>) {
          held->first.home->post([held] { held->first.done(std::move(held->second)); });
        });
      });
    });
    return;
  }
  answers_.answer(*std::move(waiter), std::move(applied.response));
}

void ApplyLoop::apply_conf_change(const raft::Entry& entry) {
  raft::ConfChange change;
  const base::Result<> changed = change_membership(*state_, entry, change);
  if (!changed) {
    if (changed.error().code == Errc::kMalformedEntry && !leaves_out(entry, changed.error())) return;
    // Raft must be told about a refused change too, so that it accepts the next one.
    change.node_id = raft::kNone;
  }
  if (changed) {
    state_->backend.buffer().set_conf_state(conf_state_json(state_->membership.conf_state()));
    facts_changed_ = true;
    state_->logger.info("applied a configuration change through raft",
                       {{"local-member-id", base::hex(state_->local_member_id)},
                        {"raft-conf-change", raft::to_string(change.type)},
                        {"raft-conf-change-node-id", base::hex(change.node_id)}});
  }
  const std::uint64_t id = change.id;
  const bool removed = changed && change.type == raft::ConfChangeType::kRemoveNode && change.node_id == state_->local_member_id;
  ports_.raft.conf_change_applied(std::move(change), entry.index);
  if (auto waiter = ports_.waiters.take(id))
    membership_answers_.emplace_back(*std::move(waiter), changed ? base::Result<ResponseMessage>(ResponseMessage{}) : changed.error());
  if (removed) ports_.listener.on_removed();
}

}  // namespace etcdpp::server
