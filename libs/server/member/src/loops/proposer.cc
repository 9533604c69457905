// This is hop 4 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/member/loops/proposer.h>

#include <algorithm>
#include <utility>

#include <etcdpp/auth/state.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

namespace {
// As in etcd, new requests are refused while this many committed entries wait to be applied. Only overdue entries count, so
// that one client's burst does not get the others refused.
constexpr std::uint64_t kMaxGap = 5000;
// The limit for revocations with the feature gate PriorityRequest. It is higher, because revocations free resources.
constexpr std::uint64_t kMaxGapOfRevocations = 10'000;

/// The time after which admission control takes a write for lost. Operators often raise the election timeout to ride out
/// a stalled disk. For a cluster that is always slow, they raise the heartbeat interval too.
base::Duration min_permit_expiry(const Proposer::Limits& limits) {
  return std::min(limits.election_timeout, std::max<base::Duration>(std::chrono::seconds(1), 10 * limits.tick));
}
}  // namespace

Proposer::Proposer(RequestIdGenerator& ids, MemberState& member, const base::Clock& clock, Limits limits,
                   std::function<void()> wake)
    : ids_(ids),
      member_(member),
      clock_(clock),
      limits_(limits),
      wake_(std::move(wake)),
      queue_(limits.admission, min_permit_expiry(limits),
             {clock, [this](PendingProposal& proposal) { return submit(proposal); }, wake_}) {}

std::shared_ptr<QueuedWrite> Proposer::propose(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done,
                                               base::Executor& home, const WriteOptions& options) {
  const std::uint64_t id = ids_.next();
  base::SharedBytes payload = encode_request(field, request, {id, sender.user, sender.revision});
  if (const auto accepted = check_write(field, payload.size(), options); !accepted) {
    done(accepted.error());
    return nullptr;
  }
  PendingProposal proposal = prepare(id, std::move(payload), std::move(done), home);
  proposal.send_until = std::min(proposal.deadline, options.deadline);
  proposal.kept_until = proposal.proposed_at + options.patience;
  proposal.abandoned = options.abandoned;
  const bool exempt = options.cleanup || field == RequestField::kAlarm || field == RequestField::kCompaction;
  if (exempt) return submit_or_refuse(std::move(proposal)), nullptr;
  std::shared_ptr<QueuedWrite> queued = queue_.add(std::move(proposal), options);
  wake_();
  return queued;
}

void Proposer::propose_own(raft::Term term, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home) {
  if (member_.shadow && field != RequestField::kClusterMemberAttrSet) return done(base::Error(Errc::kNotSupportedForLearner));
  // As in etcd, a leader revokes an expired lease as root. No other proposal of a member needs a user.
  auth::Identity sender;
  if (field == RequestField::kLeaseRevoke && member_.auth_enabled.load(std::memory_order_acquire))
    sender = {auth::kRootUser, member_.auth_revision.load(std::memory_order_acquire)};
  const std::uint64_t id = ids_.next();
  PendingProposal proposal = prepare(id, encode_request(field, request, {id, sender.user, sender.revision, field == RequestField::kLeaseRevoke}), std::move(done), home);
  proposal.only_in_term = term;
  proposal.is_own = true;
  proposal.idempotent = field == RequestField::kClusterMemberAttrSet;
  submit_or_refuse(std::move(proposal));
}

void Proposer::propose_conf_change(raft::ConfChange change, Done<ResponseMessage> done, base::Executor& home,
                                   AbandonedFlag abandoned) {
  if (member_.shadow) return done(base::Error(Errc::kNotSupportedForLearner));
  change.id = ids_.next();
  PendingProposal proposal = prepare(change.id, raft::encode_conf_change(change), std::move(done), home);
  proposal.type = raft::EntryType::kConfChange;
  proposal.abandoned = std::move(abandoned);
  submit_or_refuse(std::move(proposal));
}

bool Proposer::has_unsent() const {
  const std::lock_guard lock(mutex_);
  return writes_.has_unsent();
}

raft::Message Proposer::take_unsent(const PendingWrites::Leader& leader) {
  const std::lock_guard lock(mutex_);
  return writes_.take_unsent(leader, clock_.now());
}

void Proposer::not_sent(const raft::Message& message) {
  const std::lock_guard lock(mutex_);
  writes_.not_sent(message);
}

bool Proposer::waits(std::uint64_t id) const {
  const std::lock_guard lock(mutex_);
  return writes_.contains(id);
}

bool Proposer::is_own(std::uint64_t id) const {
  const std::lock_guard lock(mutex_);
  return writes_.is_own(id);
}

std::optional<Waiter> Proposer::take(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  return writes_.take(id);
}

void Proposer::term_applied(raft::Term term) {
  const std::lock_guard lock(mutex_);
  writes_.term_applied(term);
}

void Proposer::snapshot_applied() {
  const std::lock_guard lock(mutex_);
  writes_.snapshot_applied();
}

std::vector<PendingWrites::Ended> Proposer::tick(base::Instant now) {
  if (now - sampled_at_ >= limits_.election_timeout) {
    sampled_at_ = now;
    overdue_index_ = std::exchange(sampled_index_, member_.committed.load(std::memory_order_acquire));
  }
  queue_.tick(now);
  const std::lock_guard lock(mutex_);
  return writes_.tick(now);
}

std::vector<PendingWrites::Ended> Proposer::stop() {
  queue_.stop();
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  return writes_.tick(base::Instant::max());
}

std::size_t Proposer::pending() const {
  const std::size_t queued = queue_.stats().queued_writes;
  const std::lock_guard lock(mutex_);
  return queued + writes_.size();
}

std::size_t Proposer::pending_bytes() const {
  const std::size_t queued = queue_.stats().queued_bytes;
  const std::lock_guard lock(mutex_);
  return queued + writes_.bytes();
}

PendingProposal Proposer::prepare(std::uint64_t id, base::SharedBytes payload, Done<ResponseMessage> done, base::Executor& home) const {
  const base::Instant now = clock_.now();
  return {.id = id, .payload = std::move(payload), .waiter = {std::move(done), &home}, .proposed_at = now,
          .deadline = now + limits_.request_timeout};
}

base::Result<> Proposer::check_write(RequestField field, std::size_t bytes, const WriteOptions& options) const {
  if (member_.shadow) return base::Error(Errc::kNotSupportedForLearner);
  if (options.abandoned && options.abandoned->load()) return base::Error(Errc::kContextCanceled);
  const bool urgent = limits_.priority_request && field == RequestField::kLeaseRevoke;
  const bool lags = overdue_index_ > member_.applied.load(std::memory_order_acquire) + (urgent ? kMaxGapOfRevocations : kMaxGap);
  if (lags && !options.cleanup) return base::Error(Errc::kTooManyRequests);
  if (bytes > limits_.max_request_bytes) return base::Error(Errc::kRequestTooLarge);
  return check_disks();
}

base::Result<> Proposer::check_disks() const {
  if (const DiskStatus disk = member_.disk; disk.stalled() || disk.refuses_writes) return base::Error(disk.refusal());
  return {};
}

base::Result<> Proposer::submit(PendingProposal& proposal) {
  ETCDPP_TRY(check_disks());
  const std::lock_guard lock(mutex_);
  if (stopped_) return base::Error(Errc::kStopped);
  if (!writes_.add(proposal)) return base::Error(raft::Errc::kInboxFull);
  return {};
}

void Proposer::submit_or_refuse(PendingProposal proposal) {
  if (const auto submitted = submit(proposal); !submitted) proposal.waiter.done(submitted.error());
  wake_();
}

}  // namespace etcdpp::server
