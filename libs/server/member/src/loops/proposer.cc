// This is hop 4 of a Put: see docs/LIFE_OF_A_PUT.md.
#include <etcdpp/member/loops/proposer.h>

#include <limits>

#include <etcdpp/auth/state.h>
#include <etcdpp/member/loops/raft_loop.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/member_state.h>

namespace etcdpp::server {

namespace {
// As in etcd, new requests are refused while this many committed entries wait to be applied.
constexpr std::uint64_t kMaxGap = 5000;
// The limit for revocations with the feature gate PriorityRequest. It is higher, because revocations free resources.
constexpr std::uint64_t kMaxGapOfRevocations = 10'000;
}  // namespace

void Proposer::propose(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home,
                       Patience patience) {
  encode_and_submit(sender, field, request, std::move(done), home, 0, limits_.max_request_bytes, patience);
}

void Proposer::propose_own(raft::Term term, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home) {
  // As in etcd, a leader revokes an expired lease as root. No other proposal of a member needs a user.
  auth::Identity sender;
  if (field == RequestField::kLeaseRevoke && member_.auth_enabled.load(std::memory_order_acquire))
    sender = {auth::kRootUser, member_.auth_revision.load(std::memory_order_acquire)};
  encode_and_submit(sender, field, request, std::move(done), home, term, std::numeric_limits<std::size_t>::max());
}

void Proposer::encode_and_submit(auth::Identity sender, RequestField field, std::string_view request, Done<ResponseMessage> done, base::Executor& home, raft::Term term,
                                 std::size_t max_bytes, Patience patience) {
  const std::uint64_t committed = member_.committed.load(std::memory_order_acquire);
  const std::uint64_t applied = member_.applied.load(std::memory_order_acquire);
  const bool urgent = limits_.priority_request && field == RequestField::kLeaseRevoke;
  if (committed > applied + (urgent ? kMaxGapOfRevocations : kMaxGap)) return done(base::Error(Errc::kTooManyRequests));
  const std::uint64_t id = ids_.next();
  base::SharedBytes payload = encode_request(field, request, {id, sender.user, sender.revision});
  if (payload.size() > max_bytes) return done(base::Error(Errc::kRequestTooLarge));
  submit(id, raft::EntryType::kNormal, std::move(payload), std::move(done), home, term, patience);
}

void Proposer::propose_conf_change(raft::ConfChange change, Done<ResponseMessage> done, base::Executor& home) {
  change.id = ids_.next();
  submit(change.id, raft::EntryType::kConfChange, raft::encode_conf_change(change), std::move(done), home);
}

void Proposer::submit(std::uint64_t id, raft::EntryType type, base::SharedBytes payload, Done<ResponseMessage> done,
                      base::Executor& home, raft::Term only_in_term, Patience patience) {
  if (const DiskStatus room = member_.disk; room.stalled() || room.refuses_writes)
    return done(base::Error(room.refusal()));
  const base::Instant now = clock_.now();
  const base::Instant kept_until = patience == Patience{} ? base::Instant{} : now + patience;
  waiters_.add(id, {std::move(done), &home, now + limits_.request_timeout, now, payload.size(), kept_until});
  const auto ticks = static_cast<std::uint32_t>(limits_.request_timeout / limits_.tick);
  if (raft_.propose(id, type, std::move(payload), ticks, only_in_term)) return;
  if (auto waiter = waiters_.take(id)) waiter->done(raft_.stopping() ? base::Error(Errc::kStopped) : base::Error(raft::Errc::kInboxFull));
}

}  // namespace etcdpp::server
