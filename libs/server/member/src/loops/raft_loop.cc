// These are hops 5, 6 and 9 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/member/loops/raft_loop.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/failpoint.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

bool depends_on_wal(const raft::Message& message) {
  using enum raft::MessageType;
  return message.type == kAppResp || message.type == kVoteResp;
}

}  // namespace

RaftLoop::RaftLoop(raft::RawNode raw, std::unique_ptr<raft::MemoryStorage> storage, std::size_t inbox_bytes, Ports ports)
    : storage_(std::move(storage)),
      node_(std::move(raw), *this, /*async_storage_writes=*/true, inbox_bytes),
      ports_(std::move(ports)) {
  node_.wake_with(ports_.wake);
}

bool RaftLoop::step() {
  // Reads could wait for entries that this member does not apply.
  if (const DiskStatus room = ports_.member.disk; room.stalled())
    ports_.read_indexer.fail_all(base::Error(room.refusal()), answers_);
  bool did = ports_.read_indexer.step(answers_);
  did |= node_.step();
  if (node_.stopped()) ports_.read_indexer.fail_all(base::Error(Errc::kStopped), answers_);
  else if (policy_.campaign_if_due(ports_.clock.now())) did |= node_.step();
  if (const auto alarm = policy_.succession().take_alarm()) ports_.peers.wake_at(*alarm);
  if (under_floor_ && !node_.raw().floor()) {
    under_floor_ = false;
    ports_.listener.on_floor_dropped();
  }
  answers_.flush();
  return did;
}

// Only this function decides the order of durability. If a message depends on data on this disk, it is among the
// responses of the append, and is sent after it. The others promise nothing about this disk, so they leave at once, before
// anybody touches the log. An entry is applied only when it is in this member's own log. That is raft's rule for
// asynchronous storage.
void RaftLoop::handle_ready(raft::Ready ready) {
  if (ready.soft_state) soft_state_changed(*ready.soft_state);
  for (const raft::ReadState& state : ready.read_states) ports_.read_indexer.confirmed(state, ports_.member.applied, answers_);

  std::vector<raft::Message> to_peers;
  raft::Message* append = nullptr;
  raft::Message* apply = nullptr;
  // The recipient would not tell them apart, because a conf change can add a member with the id of a local thread.
  for (raft::Message& message : ready.messages) {
    if (message.type == raft::MessageType::kStorageAppend) append = &message;
    else if (message.type == raft::MessageType::kStorageApply) apply = &message;
    else to_peers.push_back(std::move(message));
  }
  ETCDPP_ASSERT(std::ranges::none_of(to_peers, depends_on_wal), "votes and acknowledgements wait for the WAL");
  for (const raft::Message& message : to_peers)
    if (message.type == raft::MessageType::kSnap) ports_.holds.begin(message.to, message.snapshot->metadata.index);
  if (ports_.member.is_leader()) ETCDPP_FAILPOINT("raftBeforeLeaderSend");
  if (!ports_.member.is_leader()) ETCDPP_FAILPOINT("raftBeforeFollowerSend");
  if (!to_peers.empty()) ports_.peers.send(std::move(to_peers));
  if (append) save(std::move(*append));
  ETCDPP_ASSERT(!apply || apply->entries.back().index <= node_.raw().committed(), "apply gets only committed entries");
  if (apply) apply_->commit(std::move(*apply));
  ETCDPP_FAILPOINT("raftBeforeAdvance");
}

void RaftLoop::save(raft::Message append) {
  if (append.term != 0) ports_.member.term.store(append.term, std::memory_order_release);
  const raft::Index commit = append.commit;
  // Raft prefers its own unstable entries, so it is harmless that these are here early.
  if (append.snapshot) static_cast<void>(storage_->apply_snapshot({.metadata = append.snapshot->metadata}));
  // Unless it checks at each append who has caught up, the leader keeps entries for a follower that fails soon after.
  ports_.holds.release(node_.raw().applied(), [this](raft::NodeId id) { return match_of(id); });
  ports_.holds.appended(raft::payload_size(append.entries));
  const auto appended = storage_->append(append.entries);
  ETCDPP_ASSERT(appended, "the entries for the WAL continue it without a gap");
  ETCDPP_ASSERT(append.entries.empty() || append.entries.front().index > ports_.member.committed,
                "no committed entry of the WAL is overwritten");
  ETCDPP_ASSERT(commit <= storage_->last_index(),
                "a hard state commits only entries that the WAL gets with it or before it");
  wal_->append(std::move(append));
  // Whoever reads this may rely on the hard state that is on its way into the log.
  if (commit != 0) ports_.member.committed.store(commit, std::memory_order_release);
}

// The WAL loop and the apply loop return the responses when their work is done.
void RaftLoop::route(std::vector<raft::Message> responses) {
  std::vector<raft::Message> own;
  std::vector<raft::Message> to_peers;
  for (raft::Message& message : responses)
    (message.to == ports_.member.member_id ? own : to_peers).push_back(std::move(message));
  if (!own.empty()) node_.storage_done(std::move(own));
  if (!to_peers.empty()) ports_.peers.send(std::move(to_peers));
}

void RaftLoop::propose_now() {
  if (!ports_.proposer.has_unsent()) return;
  raft::RawNode& raw = node_.raw();
  const raft::NodeId leader = raw.soft_state().lead;
  const bool leads = leader == ports_.member.member_id;
  raft::Message proposal = ports_.proposer.take_unsent(
      {.term = raw.term(), .is_local = leads, .checks_terms = !leads && ports_.peers.checks_proposal_terms(leader)});
  if (proposal.entries.empty()) return;
  if (leads) {
    if (!raw.propose_entries(proposal.entries)) ports_.proposer.not_sent(proposal);
    return;
  }
  proposal.from = ports_.member.member_id;
  proposal.to = leader;
  std::vector<raft::Message> messages;
  messages.push_back(std::move(proposal));
  ports_.peers.send(std::move(messages));
}

void RaftLoop::tick() {
  if (RaftPolicy::lets_raft_tick(ports_.member.disk, ports_.member.is_leader())) node_.tick();
  node_.run([this] {
    const base::Instant now = ports_.clock.now();
    report_.tick(now, wal_->pending_write(), storage_->last_index());
    policy_.tick(now, {.disk = ports_.member.disk,
                       .diverged = ports_.member.diverged,
                       .sync = wal_->recent_sync(),
                       .uncommitted_for = base::Duration(ports_.member.uncommitted_for.load()),
                       .apply_waits = apply_->waits_for_commit()});
  });
}

void RaftLoop::soft_state_changed(const raft::SoftState& state) {
  if (const raft::NodeId before = ports_.member.leader.exchange(state.lead); before != state.lead) {
    report_.leader_changed(ports_.clock.now(), before);
    if (before != raft::kNone && !policy_.succession().under_way()) ports_.read_indexer.leader_changed(answers_);
    if (state.lead != raft::kNone) ports_.read_indexer.leader_found();
    if (state.lead != raft::kNone && state.role == raft::Role::kFollower) ports_.listener.on_following();
    policy_.leader_changed();
  }
  if (state.role != raft::Role::kLeader) ports_.listener.on_not_leading();
}

bool RaftLoop::admits(const raft::Message& message) {
  const auto verdict = policy_.judge(message, ports_.clock.now(), ports_.member.disk, ports_.member.committed);
  if (verdict.contradiction) report_.contradiction(*verdict.contradiction, message.from, apply_->facts()->membership);
  return verdict.admitted;
}

void RaftLoop::message_refused(raft::NodeId from, raft::MessageType type, const base::Error& why) {
  if (why.code == raft::Errc::kLostEntries) return report_.lost_entries(why, apply_->facts()->membership);
  ports_.logger.debug("raft message refused",
                      {{"from", base::hex(from)}, {"type", raft::to_string(type)}, {"error", why.message()}});
}

void RaftLoop::conf_change_applied(raft::ConfChange change, std::uint64_t entry_index) {
  node_.run([this, change = std::move(change), entry_index] {
    const auto changed = node_.raw().apply_conf_change(change, entry_index);
    if (!changed) ports_.failure.report("committed conf change cannot take effect", changed.error());
  });
}

void RaftLoop::answer_later(Waiter waiter, base::Result<ResponseMessage> result) {
  if (stopping()) {
    base::Executor* home = waiter.home;
    return home->post([done = std::move(waiter.done), result = std::move(result)]() mutable { done(std::move(result)); });
  }
  node_.run([this, waiter = std::move(waiter), result = std::move(result)]() mutable {
    answers_.answer(std::move(waiter), std::move(result));
  });
}

void RaftLoop::process_ended(raft::NodeId id) {
  node_.run([this, id] {
    // The others may have been quicker with their election.
    if (id != node_.raw().soft_state().lead) return;
    const base::Instant until = policy_.succession().begin(ports_.clock.now(), wal_->recent_sync());
    ports_.member.succession_until = until.time_since_epoch().count();
  });
}

void RaftLoop::transfer_leadership(RaftPolicy::Transfer transfer) {
  node_.run([this, transfer = std::move(transfer)]() mutable { policy_.transfer_leadership(std::move(transfer)); });
}

void RaftLoop::offer_snapshot(raft::Message message, std::move_only_function<void(base::Result<bool>)> decided) {
  node_.run([this, message = std::move(message), decided = std::move(decided)]() mutable {
    raft::RawNode& raw = node_.raw();
    const raft::NodeId leader = raw.soft_state().lead;
    if (leader == raft::kNone) return decided(base::Error(Errc::kNoLeader));
    if (leader == ports_.member.member_id) return decided(false);
    message.from = leader;
    message.term = raw.term();
    const raft::Index index = message.snapshot->metadata.index;
    if (const auto stepped = raw.step(std::move(message)); !stepped) return decided(stepped.error());
    decided(raw.pending_snapshot() == index);
  });
}

void RaftLoop::snapshot_sent(raft::NodeId to, bool sent, raft::Index index) {
  node_.run([this, to, sent, index] { ports_.holds.end(to, sent, index); });
  node_.report_snapshot(to, sent, index);
}

void RaftLoop::compact_log(std::uint64_t index, std::uint64_t catchup) {
  node_.run([this, index, catchup] { compact_now(index, catchup); });
}

void RaftLoop::compact_now(std::uint64_t index, std::uint64_t catchup) {
  // The index must not be above what raft has been told. After a restart, raft hands out entries again that the
  // database already has.
  index = std::min(index, node_.raw().applied());
  if (index <= catchup) return;
  const std::uint64_t to = ports_.holds.limit(index - catchup, [this](raft::NodeId id) { return match_of(id); }, *storage_);
  if (to <= compacted_to_ || to < storage_->first_index()) return;
  ETCDPP_ASSERT(to <= node_.raw().applied(), "only applied entries leave the log in memory");
  // The metadata of this snapshot go into a MsgSnap. Its body is newer (Peers::send).
  if (!storage_->create_snapshot(index, nullptr, {})) return;
  if (storage_->compact(to)) compacted_to_ = to;
}

std::optional<raft::Index> RaftLoop::match_of(raft::NodeId id) {
  for (const raft::ProgressStatus& progress : node_.raw().status().progress)
    if (progress.id == id) return progress.match;
  return std::nullopt;
}

}  // namespace etcdpp::server
