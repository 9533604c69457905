#include <etcdpp/member/tasks/primary_lessor.h>

#include <algorithm>
#include <unordered_set>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/known_bugs.h>

namespace etcdpp::server {

namespace {

/// The limit for revocations and checkpoints that are proposed and not applied yet. A few hundred of them share a batch
/// of raft, and a put that comes after them waits only for these.
constexpr std::size_t kMaxBytesInFlight = 32 << 10;
/// The size of a proposal without its request.
constexpr std::size_t kEntryBytes = 24;
constexpr std::size_t kRevocationsAtOnce = 128;
/// The number of checkpoints in one entry, as in etcd.
constexpr std::size_t kCheckpointsAtOnce = 1000;

}  // namespace

void PrimaryLessor::promote(std::uint64_t term) {
  // Apply may be late, so this member may have lost the leadership since then.
  if (!ports_.member.is_leader() || ports_.member.term.load(std::memory_order_acquire) != term) return;
  term_ = term;
  // The first entry of the term may have been committed long before it is applied, so this does not confirm the
  // leadership now.
  confirmed_at_ = base::Instant::min();
  ports_.lessor->promote(options_.election_timeout, ports_.clock.now());
  for (Waiting& waiting : std::exchange(waiting_for_primary_, {})) waiting.then({});
  for (Renewal& renewal : std::exchange(waiting_for_leader_, {})) renew(std::move(renewal));
}

void PrimaryLessor::demote() {
  if (!ports_.lessor->primary()) return;
  ports_.lessor->demote();
  // The next leader decides about them. If that is this member again, it answers them.
  for (auto& [id, renewal] : std::exchange(waiting_for_revoke_, {})) renew(std::move(renewal));
  for (Renewal& renewal : std::exchange(waiting_for_confirmation_, {})) renew(std::move(renewal));
}

void PrimaryLessor::tick(base::Instant now) {
  ticked_at_ = now;
  for (Renewal& renewal : std::exchange(waiting_for_leader_, {})) {
    if (renewal.deadline > now) renew(std::move(renewal));
    else renewal.done(base::Error(ports_.member.has_leader() ? Errc::kTimeout : Errc::kNoLeader));
  }
  for (Waiting& waiting : std::exchange(waiting_for_primary_, {})) {
    if (waiting.deadline > now) wait_for_primary(std::move(waiting));
    else waiting.then(base::Error(ports_.member.has_leader() ? Errc::kTimeout : Errc::kNoLeader));
  }
  if (!ports_.lessor->primary()) return;
  propose_due();
}

// The following functions are about renewals.

void PrimaryLessor::renew(lease::LeaseId id, base::Instant arrived, Done<std::int64_t> done) {
  renew(Renewal{.id = id, .done = std::move(done), .arrived = arrived, .deadline = arrived + options_.request_timeout});
}

void PrimaryLessor::renew_for_peer(lease::LeaseId id, base::Instant arrived, Done<std::int64_t> done) {
  renew(Renewal{.id = id, .done = std::move(done), .arrived = arrived, .deadline = arrived + options_.request_timeout, .for_peer = true});
}

void PrimaryLessor::send_on(Renewal renewal) {
  if (renewal.for_peer) return renewal.done(base::Error(lease::Errc::kNotPrimary));
  const lease::LeaseId id = renewal.id;
  ports_.renew_at_leader(id, [this, renewal = std::move(renewal)](base::Result<std::int64_t> ttl) mutable {
    if (ttl) return renewal.done(ttl);
    // The leader may have changed, or the message may be lost. The next tick tries again.
    waiting_for_leader_.push_back(std::move(renewal));
  });
}

void PrimaryLessor::renew(Renewal renewal) {
  if (!ports_.lessor->primary()) {
    if (ports_.member.has_leader() && !ports_.member.is_leader()) return send_on(std::move(renewal));
    waiting_for_leader_.push_back(std::move(renewal));
    return;
  }
  const base::Instant now = ports_.clock.now();
  const bool trusted = confirmed_at_ >= now - options_.election_timeout;
  if (!trusted) waiting_for_confirmation_.push_back(std::move(renewal));
  if (confirmed_at_ < now - options_.election_timeout / 2) confirm_leadership();
  if (!trusted) return;
  if (!renewal.applied && (!options_.fast_keep_alive || !ports_.lessor->exists(renewal.id))) {
    const auto waiting = waiting_for_apply_.emplace(renewal.id, renewal.deadline);
    ports_.when_applied([this, waiting, renewal = std::move(renewal)](base::Result<> applied) mutable {
      waiting_for_apply_.erase(waiting);
      if (!applied) return renewal.done(applied.error());
      renewal.applied = true;
      renew(std::move(renewal));
    });
    return;
  }
  // The clock is read here, at the time of the promise.
  const auto renewed = ports_.lessor->renew(renewal.id, now, renewal.cleared, renewal.arrived);
  if (!renewed) return renewal.done(renewed.error().code == lease::Errc::kNotFound ? base::Result<std::int64_t>(0) : renewed.error());
  switch (renewed->outcome) {
    case lease::Lessor::Renewal::kRenewed:
      ports_.metrics.leases_renewed.add(1);
      return renewal.done(renewed->ttl_seconds);
    case lease::Lessor::Renewal::kExpired: waiting_for_revoke_.emplace(renewal.id, std::move(renewal)); return;
    case lease::Lessor::Renewal::kCheckpointFirst: return clear_checkpoint(std::move(renewal));
  }
}

void PrimaryLessor::confirm_leadership() {
  if (confirming_) return;
  confirming_ = true;
  ports_.confirm_leadership([this, asked_at = ports_.clock.now(), term = term_](const base::Result<>& confirmed) {
    confirming_ = false;
    if (confirmed && term == term_ && ports_.lessor->primary()) confirmed_at_ = asked_at;
    if (!confirmed) ports_.logger.warn("failed to check current member's leadership", {{"error", confirmed.error().message()}});
    const base::Instant now = ports_.clock.now();
    for (Renewal& renewal : std::exchange(waiting_for_confirmation_, {})) {
      // The next round tries again, unless the deadline of the renewal has passed.
      if (confirmed && renewal.deadline > now) renew(std::move(renewal));
      else renewal.done(base::Error(lease::Errc::kNotPrimary));
    }
  });
}

void PrimaryLessor::clear_checkpoint(Renewal renewal) {
  etcdserverpb::LeaseCheckpointRequest request;
  request.add_checkpoints()->set_id(renewal.id);
  renewal.cleared = ports_.lessor->offered();
  const auto waiting = waiting_for_apply_.emplace(renewal.id, renewal.deadline);
  propose(RequestField::kLeaseCheckpoint, request, [this, waiting, renewal = std::move(renewal)](const base::Result<ResponseMessage>& applied) mutable {
    waiting_for_apply_.erase(waiting);
    if (!applied) return renewal.done(applied.error());
    renew(std::move(renewal));
  });
}

void PrimaryLessor::revoked(lease::LeaseId id) {
  const auto [first, last] = waiting_for_revoke_.equal_range(id);
  if (first == last) return;
  std::vector<Renewal> ended;
  for (auto it = first; it != last; ++it) ended.push_back(std::move(it->second));
  waiting_for_revoke_.erase(first, last);
  for (Renewal& renewal : ended) renewal.done(0);
}

base::Result<etcdserverpb::LeaseTimeToLiveResponse> PrimaryLessor::time_to_live(lease::LeaseId id) {
  etcdserverpb::LeaseTimeToLiveResponse response;
  response.set_id(id);
  const auto ttl = ports_.lessor->time_to_live(id, ports_.clock.now());
  if (ttl) {
    response.set_ttl(ttl->ttl_seconds);
    response.set_grantedttl(ttl->granted_ttl_seconds);
  } else if (ttl.error().code == lease::Errc::kNotFound) {
    response.set_ttl(-1);
  } else {
    // This member lost the leadership during the wait. The client asks again, and then reaches the new leader.
    return base::Error(Errc::kLeaderChanged);
  }
  return response;
}

void PrimaryLessor::when_primary(std::move_only_function<void(base::Result<>)> then) {
  auto wait_for_apply = [this, then = std::move(then)](base::Result<> primary) mutable {
    if (!primary) return then(std::move(primary));
    ports_.when_applied(std::move(then));
  };
  wait_for_primary({ports_.clock.now() + options_.request_timeout, std::move(wait_for_apply)});
}

void PrimaryLessor::wait_for_primary(Waiting waiting) {
  if (ports_.lessor->primary()) return waiting.then({});
  if (ports_.member.has_leader() && !ports_.member.is_leader()) return waiting.then(base::Error(lease::Errc::kNotPrimary));
  waiting_for_primary_.push_back(std::move(waiting));
}

// The following functions are about expired leases and checkpoints.

template <typename Then>
void PrimaryLessor::propose(RequestField field, const google::protobuf::MessageLite& request, Then then) {
  const std::string bytes = request.SerializeAsString();
  const std::size_t cost = bytes.size() + kEntryBytes;
  bytes_in_flight_ += cost;
  ports_.propose(has_bug(KnownBug::kRevocationInAnyTerm) ? 0 : term_, field, bytes, [this, cost, then = std::move(then)](base::Result<ResponseMessage> applied) mutable {
    bytes_in_flight_ -= cost;
    if (proposing_ && !applied) refused_ = true;
    then(applied);
    // The next proposals are made when half of these are done, and not only at the next tick.
    if (!proposing_ && bytes_in_flight_ <= kMaxBytesInFlight / 2 && ports_.lessor->primary()) propose_due();
  });
}

void PrimaryLessor::propose_due() {
  proposing_ = true;
  refused_ = false;
  propose_revocations();
  propose_checkpoints();
  proposing_ = false;
}

void PrimaryLessor::propose_revocations() {
  // These renewals came in time, and wait until this member knows that it still leads, or until apply has caught up.
  std::unordered_set<lease::LeaseId> renewing;
  for (const Renewal& renewal : waiting_for_confirmation_) renewing.insert(renewal.id);
  const auto spared = [&](lease::LeaseId id) {
    // Once a renewal has turned out to be too late, those behind it must not keep the lease alive.
    if (waiting_for_revoke_.contains(id)) return false;
    const auto [first, last] = waiting_for_apply_.equal_range(id);
    return renewing.contains(id) || std::any_of(first, last, [this](const auto& waiting) { return waiting.second > ticked_at_; });
  };
  while (!refused_ && bytes_in_flight_ < kMaxBytesInFlight) {
    const auto expired = ports_.lessor->take_expired(ticked_at_, kRevocationsAtOnce, spared);
    for (const lease::LeaseId id : expired) {
      etcdserverpb::LeaseRevokeRequest request;
      request.set_id(id);
      propose(RequestField::kLeaseRevoke, request, [this, id](const base::Result<ResponseMessage>& applied) {
        if (applied) return ports_.metrics.leases_expired.add(1);
        // In this case, somebody else has revoked the lease. Otherwise, it is tried again after the recheck interval.
        if (applied.error().code == lease::Errc::kNotFound) return;
        ports_.logger.warn("failed to revoke lease",
                           {{"lease-id", base::hex(static_cast<std::uint64_t>(id))}, {"error", applied.error().message()}});
      });
    }
    if (expired.size() < kRevocationsAtOnce) return;
  }
}

void PrimaryLessor::propose_checkpoints() {
  while (!refused_ && bytes_in_flight_ < kMaxBytesInFlight) {
    const auto due = ports_.lessor->take_checkpoints(ports_.clock.now(), kCheckpointsAtOnce);
    if (due.empty()) return;
    etcdserverpb::LeaseCheckpointRequest request;
    for (const lease::Lessor::Checkpoint& checkpoint : due) {
      etcdserverpb::LeaseCheckpoint& added = *request.add_checkpoints();
      added.set_id(checkpoint.id);
      added.set_remaining_ttl(checkpoint.remaining_ttl_seconds);
    }
    propose(RequestField::kLeaseCheckpoint, request, [this](const base::Result<ResponseMessage>& applied) {
      if (!applied) ports_.logger.warn("failed to checkpoint leases", {{"error", applied.error().message()}});
    });
  }
}

}  // namespace etcdpp::server
