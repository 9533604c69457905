#include <etcdpp/peering/member_changes.h>

#include <algorithm>
#include <utility>

#include <etcdpp/auth/errc.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/config/identity.h>
#include <etcdpp/config/url.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/raft/status.h>
#include <etcdpp/state/cluster_version.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

/// A learner may vote when it has this part of the leader's log, as in etcd.
constexpr double kInSync = 0.9;

base::Result<std::vector<std::string>> checked_urls(const std::vector<std::string>& urls) {
  std::vector<std::string> checked;
  for (const std::string& text : urls) {
    const auto url = config::parse_url(text);
    if (!url) return base::Error(Errc::kBadMemberUrls);
    checked.push_back(url->text());
  }
  if (checked.empty()) return base::Error(Errc::kBadMemberUrls);
  std::ranges::sort(checked);
  return checked;
}

base::Result<> check_learner(const raft::Status& status, raft::NodeId id) {
  if (status.soft_state.role != raft::Role::kLeader) return base::Error(Errc::kNotLeader);
  const auto learner = std::ranges::find(status.progress, id, &raft::ProgressStatus::id);
  if (learner == status.progress.end()) return base::Error(Errc::kMembershipIdNotFound);
  if (static_cast<double>(learner->match) < static_cast<double>(status.last_index) * kInSync) return base::Error(Errc::kLearnerNotReady);
  return {};
}

/// What the leader has answered to a promotion.
base::Result<> outcome_of(const PeerAnswer& answer) {
  if (answer.status == 200) return {};
  if (answer.status == 404) return base::Error(Errc::kMembershipIdNotFound);
  if (answer.status == 401) return base::Error(auth::Errc::kInvalidToken);
  if (answer.status == 403) return base::Error(auth::Errc::kPermissionDenied);
  for (const Errc code : {Errc::kLearnerNotReady, Errc::kMembershipNotLearner, Errc::kNotEnoughStarted})
    if (answer.body.find(make_error_code(code).message()) != std::string::npos) return base::Error(code);
  return base::Error(Errc::kTimeout);
}

}  // namespace

Connections MemberChanges::connections() const {
  return {.self = cluster_.state().member_id, .now = basics_.clock.now(), .active_since = [this](raft::NodeId id) { return network_.active_since(id); }};
}

std::int64_t MemberChanges::max_learners() const {
  // A member of etcd 3.5 would refuse a second learner when it applies the entry, now or after the way back.
  const bool one_learner = Version::parse(cluster_.facts()->membership.cluster_version()) == kEtcd35;
  return one_learner ? std::min<std::int64_t>(1, basics_.config.max_learners) : basics_.config.max_learners;
}

void MemberChanges::propose(raft::ConfChange change, net::Executor& home, Done<void> done,
                            AbandonedFlag abandoned) const {
  cluster_.proposer().propose_conf_change(
      std::move(change),
      [done = std::move(done)](const base::Result<ResponseMessage>& applied) mutable {
        done(applied ? base::Result<>() : applied.error());
      },
      home, std::move(abandoned));
}

void MemberChanges::add(std::vector<std::string> peer_urls, bool learner, net::Executor& home, Done<MemberRecord> done,
                        AbandonedFlag abandoned) const {
  auto urls = checked_urls(peer_urls);
  if (!urls) return done(urls.error());
  if (basics_.config.strict_reconfig_check)
    if (const auto allowed = may_add(cluster_.facts()->membership, learner, connections()); !allowed) {
      basics_.logger.warn("rejecting member add request; a majority must have been connected to this member for 5 seconds",
                          {{"requested-peer-urls", *urls}, {"error", allowed.error().message()}});
      return done(allowed.error());
    }
  MemberRecord member;
  member.id = config::member_id(*urls, {}, basics_.clock.wall_milliseconds() / 1000);
  member.peer_urls = *std::move(urls);
  member.is_learner = learner;
  raft::ConfChange change;
  change.type = learner ? raft::ConfChangeType::kAddLearnerNode : raft::ConfChangeType::kAddNode;
  change.node_id = member.id;
  change.context = addition_json(member, static_cast<std::size_t>(max_learners()));
  propose(std::move(change), home, [member, done = std::move(done)](const base::Result<>& applied) mutable {
    done(applied ? base::Result<MemberRecord>(std::move(member)) : applied.error());
  }, std::move(abandoned));
}

void MemberChanges::remove(raft::NodeId id, net::Executor& home, Done<void> done, AbandonedFlag abandoned) const {
  if (basics_.config.strict_reconfig_check)
    if (const auto allowed = may_remove(cluster_.facts()->membership, id, connections()); !allowed) {
      basics_.logger.warn("rejecting member remove request; the others must be a majority that has been connected to this member for 5 seconds",
                          {{"requested-member-remove-id", base::hex(id)}, {"error", allowed.error().message()}});
      return done(allowed.error());
    }
  raft::ConfChange change;
  change.type = raft::ConfChangeType::kRemoveNode;
  change.node_id = id;
  propose(std::move(change), home, std::move(done), std::move(abandoned));
}

void MemberChanges::update(raft::NodeId id, std::vector<std::string> peer_urls, net::Executor& home, Done<void> done,
                           AbandonedFlag abandoned) const {
  // A member of etcd crashes when it applies a malformed URL.
  if (const auto urls = checked_urls(peer_urls); !urls) return done(urls.error());
  MemberRecord member;
  member.id = id;
  member.peer_urls = std::move(peer_urls);
  raft::ConfChange change;
  change.type = raft::ConfChangeType::kUpdateNode;
  change.node_id = id;
  change.context = member_json(member);
  propose(std::move(change), home, std::move(done), std::move(abandoned));
}

void MemberChanges::promote(raft::NodeId id, net::Executor& home, Done<void> done) const {
  Done<void> counted = [this, done = std::move(done)](base::Result<> outcome) mutable {
    if (outcome || outcome.error().code != Errc::kNotLeader) basics_.metrics.promotions.count(outcome);
    done(std::move(outcome));
  };
  cluster_.raft_status([this, id, &home, done = std::make_shared<Done<void>>(std::move(counted))](const raft::Status& status) {
    const base::Result<> learner = check_learner(status, id);
    home.post([this, id, &home, done, learner] {
      if (!learner && learner.error().code != Errc::kLearnerNotReady) return (*done)(learner.error());
      const auto facts = cluster_.facts();
      if (const auto allowed = facts->membership.validate_promote(id); !allowed) return (*done)(allowed.error());
      if (!learner) return (*done)(learner.error());
      if (basics_.config.strict_reconfig_check)
        if (const auto allowed = may_promote(facts->membership); !allowed) return (*done)(allowed.error());
      raft::ConfChange change;
      change.type = raft::ConfChangeType::kAddNode;
      change.node_id = id;
      change.context = promotion_json(id);
      propose(std::move(change), home, std::move(*done));
    });
  });
}

void MemberChanges::promote_at_leader(raft::NodeId id, std::string token, net::Executor& home, Done<void> done) const {
  // The leader answers this refusal with a bare status 500, so it is checked here too.
  if (basics_.config.strict_reconfig_check && !cluster_.state().is_leader())
    if (const auto allowed = may_promote(cluster_.facts()->membership); !allowed) return done(allowed.error());
  promote_until(basics_.clock.now() + basics_.config.request_timeout(), id, std::move(token), home, std::move(done));
}

void MemberChanges::promote_until(base::Instant deadline, raft::NodeId id, std::string token, net::Executor& home, Done<void> done) const {
  promote_once(id, token, home, [this, deadline, id, token, &home, done = std::move(done)](base::Result<> outcome) mutable {
    const std::error_code code = outcome ? std::error_code() : outcome.error().code;
    const bool undecided = code == Errc::kNoLeader || code == Errc::kNotLeader || code == Errc::kTimeout;
    if (!undecided || basics_.clock.now() >= deadline) return done(std::move(outcome));
    cluster_.retry_later(home, [this, deadline, id, token, &home, done = std::move(done)]() mutable { promote_until(deadline, id, token, home, std::move(done)); });
  });
}

void MemberChanges::promote_once(raft::NodeId id, std::string token, net::Executor& home, Done<void> done) const {
  const raft::NodeId leader = cluster_.state().leader;
  if (leader == cluster_.state().member_id) return promote(id, home, std::move(done));
  if (leader == raft::kNone) return done(base::Error(Errc::kNoLeader));
  net::OutgoingRequest request;
  request.method = "POST";
  request.target = "/members/promote/" + std::to_string(id);
  if (!token.empty()) request.headers.emplace_back("Authorization", std::move(token));
  request.once = true;  // a second promotion would be refused
  network_.ask(leader, std::move(request), basics_.config.request_timeout(), [this, &home, done = std::move(done)](base::Result<PeerAnswer> answer) mutable {
    home.post([this, &home, done = std::move(done), outcome = answer ? outcome_of(*answer) : base::Result<>(base::Error(Errc::kTimeout))]() mutable {
      if (!outcome) return done(std::move(outcome));
      // The client gets this member's list, which must show the promotion. If the wait fails, the promotion has happened all the same.
      cluster_.read_indexer().request([done = std::move(done)](const base::Result<>&) mutable { done({}); }, home, basics_.clock.now() + basics_.config.request_timeout());
    });
  });
}

}  // namespace etcdpp::server
