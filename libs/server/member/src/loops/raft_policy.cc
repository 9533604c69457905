#include <etcdpp/member/loops/raft_policy.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/member/loops/contradiction.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

namespace {

/// As in etcd: the first election timeout is shortened only if peers connect within this time after the start.
constexpr base::Duration kWaitForPeers = std::chrono::seconds(5);

}  // namespace

RaftPolicy::RaftPolicy(raft::RawNode& raft, raft::MemoryStorage& log, const Peers& peers, const config::Config& config,
                       base::Logger& logger)
    : raft_(raft),
      log_(log),
      peers_(peers),
      logger_(logger),
      standstill_(config.election_timeout),
      succession_(raft, peers, logger, config.election_timeout),
      ticks_to_await_peers_(config.initial_election_tick_advance ? kWaitForPeers / config.heartbeat_interval + 1 : 0) {}

void RaftPolicy::tick(base::Instant now, const Health& health) {
  const raft::SoftState state = raft_.soft_state();
  if (state.lead != raft::kNone) raft_.hold_back(health.diverged);
  settle_transfers(now);
  if (health.disk.files_deleted && state.role == raft::Role::kFollower) raft_.forget_leader();
  shorten_first_election();
  // If the disk is nearly full, DiskMonitor knows whether another member would do better.
  if (state.role == raft::Role::kLeader && health.disk.own < DiskSpace::kReserve) hand_over_if_disk_hangs(now, health);
}

// The conditions are etcd's. In a cluster that has a leader, a member hears of it within the two ticks that remain.
void RaftPolicy::shorten_first_election() {
  if (ticks_to_await_peers_ == 0) return;
  --ticks_to_await_peers_;
  const raft::ConfState members = raft_.status().conf_state;
  const auto connected = [this](raft::NodeId id) { return id != self_ && peers_.active_since(id).has_value(); };
  if (std::ranges::count_if(members.voters, connected) + std::ranges::count_if(members.learners, connected) < 2) return;
  ticks_to_await_peers_ = 0;
  raft_.advance_election_ticks();
}

bool RaftPolicy::campaign_if_due(base::Instant now) {
  if (succession_.step(now)) return true;
  // No other member can become the leader, so waiting for an election timeout would only waste time.
  if (raft_.soft_state().role != raft::Role::kFollower || !raft_.may_campaign_alone()) return false;
  raft_.campaign();
  return true;
}

void RaftPolicy::hand_over_if_disk_hangs(base::Instant now, const Health& health) {
  // Two commits may be pending, with up to three syncs each. On a busy disk, each takes as long as a sync of the WAL.
  const base::Duration overdue = health.uncommitted_for - 6 * health.sync;
  const bool is_late = overdue > (health.apply_waits ? base::Duration::zero() : MemberState::kLateCommit);
  const auto successor = standstill_.look(now, raft_.status(), is_late);
  if (!successor) return;
  logger_.warn("this leader's disk stands still, and the others go on; handing over the leadership",
               {{"new-leader", base::hex(*successor)}});
  raft_.transfer_leader(*successor);
}

void RaftPolicy::transfer_leadership(Transfer transfer) {
  if (raft_.soft_state().role != raft::Role::kLeader) return transfer.done(base::Error(Errc::kNotLeader));
  const raft::Status status = raft_.status();
  // Raft clears recent_active once per election timeout, so a member without it may be well.
  const auto rank = [&](const raft::ProgressStatus& member) {
    const DiskSpace space = member.match >= status.committed ? transfer.disk_space_of(member.id) : DiskSpace::kReserve;
    return std::tuple(-std::to_underlying(space), member.recent_active, member.match);
  };
  const raft::ProgressStatus* best = nullptr;
  for (const raft::ProgressStatus& member : status.progress) {
    const bool fits =
        transfer.to == raft::kNone ? member.id != self_ && peers_.active_since(member.id) : member.id == transfer.to;
    if (fits && !member.is_learner && (best == nullptr || rank(member) > rank(*best))) best = &member;
  }
  if (best == nullptr) return transfer.done(base::Error(Errc::kBadTransferee));
  if (best->id == self_) return transfer.done({});
  logger_.info("leadership transfer starting",
               {{"local-member-id", base::hex(self_)}, {"transferee-member-id", base::hex(best->id)}});
  raft_.transfer_leader(best->id);
  transfers_.push_back({std::move(transfer), raft_.term()});
}

void RaftPolicy::leader_changed() {
  ticks_to_await_peers_ = 0;
  settle_transfers({});
}

void RaftPolicy::settle_transfers(base::Instant now) {
  const raft::NodeId leader = raft_.soft_state().lead;
  for (auto& [transfer, term] : transfers_) {
    const bool to_any = transfer.to == raft::kNone;
    const bool election_follows = raft_.term() > term && leader == raft::kNone;
    const bool given_up = !election_follows && raft_.status().lead_transferee == raft::kNone;
    if (to_any ? leader != raft::kNone && leader != self_ : leader == transfer.to) {
      logger_.info("leadership transfer finished",
                   {{"local-member-id", base::hex(self_)}, {"transferee-member-id", base::hex(leader)}});
      std::exchange(transfer.done, {})({});
    } else if (transfer.deadline < now || (to_any && given_up)) {
      std::exchange(transfer.done, {})(base::Error(Errc::kTimeoutLeaderTransfer));
    }
  }
  std::erase_if(transfers_, [](const Begun& begun) { return !begun.transfer.done; });
}

RaftPolicy::Verdict RaftPolicy::judge(const raft::Message& message, base::Instant now, DiskStatus disk,
                                      raft::Index committed) {
  using enum raft::MessageType;
  // A member without disk space would have to keep in memory what it cannot write. It still answers heartbeats, and the
  // leader sends the entries again.
  const raft::MessageType type = message.type;
  if (disk.stalled() && (type == kApp || type == kProp || type == kVote || type == kPreVote || type == kTimeoutNow))
    return {};
  // Deleted files do not come back, so the others must count this member as down. A leader first has to hand over.
  if (disk.files_deleted && raft_.soft_state().role != raft::Role::kLeader) return {};
  if (type == kApp && message.term >= raft_.term())
    if (const auto index = find_contradiction(message, log_, std::max(raft_.applied(), committed)))
      return {.contradiction = index};
  return {.admitted = succession_.admits(message, now)};
}

}  // namespace etcdpp::server
