#include <etcdpp/peering/restore_guard.h>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <etcdpp/config/source_address.h>
#include <etcdpp/member/member.h>
#include <etcdpp/mvcc/hash_kv.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/repair/errc.h>

#include "repair/health_request.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kRestorePollInterval = std::chrono::milliseconds(200);

}  // namespace

RestoreGuard::RestoreGuard(Ports ports) : ports_(std::move(ports)), restored_index_(ports_.member.state().applied) {}

base::Result<> RestoreGuard::start() {
  Member& member = ports_.member;
  if (member.facts()->membership.is_last_voter(member.state().member_id)) return ports_.loss.clear();
  member.basics().logger.warn(
      "this member was restored in place, and waits for a quorum that is restored from the same snapshot");
  return thread_.start([this, &member] {
    if (const auto done = run(); !done) member.failure().report("the restored member cannot go on", done.error());
  });
}

bool RestoreGuard::is_over() const {
  return ports_.member.state().applied > restored_index_;
}

bool RestoreGuard::trusts(raft::NodeId peer) {
  if (is_over()) return true;
  const std::lock_guard lock(mutex_);
  return trusted_.contains(peer);
}

bool RestoreGuard::admits_incoming(raft::Message& message) {
  if (message.type == raft::MessageType::kHeartbeat && !is_over()) leader_ = message.from;
  return trusts(message.from);
}

base::Result<> RestoreGuard::run() {
  Member& member = ports_.member;
  Questions questions(member.clock(), ports_.tls, config::peer_source_address(member.config()));
  const auto facts = member.facts();
  const auto& voters = facts->membership.members();  // a restore writes no learners
  std::set<raft::NodeId> same = {member.state().member_id};
  bool confirmed = false;
  do {
    const raft::NodeId leader = leader_.exchange(raft::kNone);
    if (leader != raft::kNone && !voters.contains(leader) && !confirmed) return yield_to(leader);
    for (const auto& [id, peer] : voters) {
      if (same.contains(id) && (confirmed || id != leader)) continue;
      const Origin origin = ask(questions, peer.peer_urls);
      if (origin == Origin::kOther && id == leader && !confirmed) return yield_to(id);
      const bool is_same =
          origin == Origin::kSameRestore || (origin == Origin::kSameKeys && (confirmed || id == leader));
      if (!is_same) continue;
      same.insert(id);
      confirmed = confirmed || id == leader || same.size() > voters.size() / 2;
      if (confirmed) ETCDPP_TRY(trust(same));
    }
  } while (thread_.sleep(kRestorePollInterval) && !is_over());
  return {};
}

RestoreGuard::Origin RestoreGuard::ask(Questions& questions, const std::vector<std::string>& urls) const {
  Member& member = ports_.member;
  const MemberState& state = member.state();
  const PeerHealth peer = ask_health(questions, urls, state.cluster_id);
  // A peer that refills passes through old memberships.
  if (peer.members.empty() || peer.files == PeerHealth::Files::kRefilling) return Origin::kUnknown;
  const auto has_served = [](const MemberRecord& record) { return !record.client_urls.empty(); };
  const auto self = std::ranges::find(peer.members, state.member_id, &MemberRecord::id);
  if (self == peer.members.end() || has_served(*self)) return Origin::kOther;

  const auto own = mvcc::HashKv(member.views(), 0).run();
  if (!own) return Origin::kUnknown;
  const bool in_service = std::ranges::any_of(peer.members, has_served);
  const auto answer = questions.ask(urls, hash_question(in_service ? own->revision : 0),
                                    hash_patience(member.config(), member.storage()));
  if (!answer || !answer->is_of_cluster(state.cluster_id)) return Origin::kUnknown;
  const auto theirs = read_hash(*answer);
  const bool equal = theirs && theirs->of_keys.hash == own->hash && theirs->current_revision >= own->revision;
  if (in_service) return equal ? Origin::kSameKeys : Origin::kOther;
  return equal ? Origin::kSameRestore : Origin::kUnknown;
}

base::Result<> RestoreGuard::trust(const std::set<raft::NodeId>& peers) {
  // With a fence, a WAL that has grown would count as incomplete at the next start.
  const std::lock_guard lock(mutex_);
  if (trusted_.empty()) ETCDPP_TRY(ports_.loss.clear());
  trusted_ = peers;
  return {};
}

base::Result<> RestoreGuard::yield_to(raft::NodeId leader) const {
  const std::string what =
      fmt::format("this member was restored in place, but leader {:x} has another history", leader);
  if (!ports_.restart) return base::Error(repair::Errc::kNotRepaired, what);
  ports_.member.basics().logger.warn(
      "this member gives up its restored files; to restore a cluster, stop all its members first", {{"finding", what}});
  ports_.restart({repair::Finding::Kind::kLog, what});
  return {};
}

}  // namespace etcdpp::server
