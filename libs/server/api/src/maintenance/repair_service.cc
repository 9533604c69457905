#include <etcdpp/api/maintenance/repair_service.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <memory>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/peering/key_dispute.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/peering/repair_monitor.h>

namespace etcdpp::server {

namespace {

constexpr int kComparisonAttempts = 5;
constexpr base::Duration kMinHashPatience = std::chrono::minutes(1);
/// etcd and older releases do not tell their applied index with a hash. They are taken to catch up within this time.
constexpr base::Duration kTimeToCatchUp = std::chrono::seconds(3);

StorePosition position_of(const Storage& storage) {
  const mvcc::ViewRef view = storage.views().current();
  return {view->revision, view->compact_revision};
}

PeerHashes hashes_of_voters(const PeerAnswers& answers, const std::vector<raft::NodeId>& voters) {
  PeerHashes hashes;
  for (const auto& [id, answer] : answers)
    if (const auto hash = read_hash(answer); hash && std::ranges::count(voters, id) != 0) hashes[id] = *hash;
  return hashes;
}

/// Asks the other members for their hashes at `revision`, and calls `then` in `home`.
void ask_for_hashes(PeerNetwork& network, const KeyHasher& hasher, std::int64_t revision, net::Executor& home,
                    std::function<void(const PeerAnswers&)> then) {
  network.ask_others(hash_question(revision), std::max(kMinHashPatience, hasher.patience()),
                     [&home, then = std::move(then)](PeerAnswers answers) mutable {
                       home.post([then = std::move(then), answers = std::move(answers)] { then(answers); });
                     });
}

}  // namespace

/// One call of Refill. Its steps run one after the other, and end in the call's thread.
struct RepairService::Inquiry {
  net::CallRef call;
  net::Executor& home;
  base::Instant began;
  /// The applied index that belongs to KeyDispute::before.
  std::uint64_t applied = 0;
  int attempts = 0;
  /// A voter that does not tell its applied index has not had kTimeToCatchUp yet.
  bool awaits_voters = false;
  KeyDispute dispute{};
};

void RepairService::add_methods() {
  gate_.serve("/etcdpp.Repair/Refill", this, &RepairService::refill);
  gate_.serve("/etcdpp.Repair/CorruptKeys", this, &RepairService::corrupt_keys);
}

void RepairService::corrupt_keys(net::CallRef call, const Caller& /*caller*/, std::string_view /*message*/) {
  const RepairMonitor::DatabaseState state = repairs_.database_state();
  if (!state.corrupt) return call->finish(net::StatusCode::kNotFound, "the database is not known to be corrupt");
  if (!state.keys || !state.needs_donor)
    return call->finish(net::StatusCode::kUnavailable, "the member is still examining its database");
  etcdserverpb::RangeResponse response;
  *response.mutable_header() = header(state.keys->compaction);
  response.set_count(state.keys->count);
  for (const mvcc::UnreadableRow& row : state.keys->rows) {
    mvccpb::KeyValue& kv = *response.add_kvs();
    kv.set_key(row.key);
    kv.set_mod_revision(row.revision);
    kv.set_version(row.removed_at == 0 ? 1 : 0);
  }
  reply(*call, response);
}

void RepairService::refill(net::CallRef call, const Caller& /*caller*/, std::string_view /*message*/) {
  if (call->metadata("member-id") != base::hex(cluster_.state().member_id))
    return call->finish(net::StatusCode::kFailedPrecondition, "another member answers at its address");
  net::Executor& home = call->executor();
  const auto inquiry = std::make_shared<Inquiry>(Inquiry{std::move(call), home, basics_.clock.now()});
  inquiry->dispute.before = position_of(storage_);
  // It is read second, so that the position is not ahead of it.
  inquiry->applied = storage_.views().applied_index();
  ask_for_positions(inquiry);
}

void RepairService::ask_for_positions(const InquiryPtr& inquiry) {
  const bool had_time = basics_.clock.now() >= inquiry->began + kTimeToCatchUp;
  auto note = [this, inquiry, had_time](const PeerAnswers& answers) {
    KeyDispute& dispute = inquiry->dispute;
    const std::vector<raft::NodeId> voters = cluster_.facts()->membership.conf_state().voters;
    dispute = {.voters = voters.size(),
               .is_voter = std::ranges::count(voters, cluster_.state().member_id) != 0,
               .diverged = cluster_.state().diverged,
               .before = dispute.before,
               .current = hashes_of_voters(answers, voters)};
    inquiry->awaits_voters = false;
    for (const auto& [id, hash] : dispute.current) {
      const std::string told = answers.at(id).header(kAppliedIndexHeader);
      std::uint64_t applied = 0;
      std::from_chars(told.data(), std::to_address(told.end()), applied);
      if (told.empty() ? had_time : applied >= inquiry->applied) dispute.caught_up.insert(id);
      if (told.empty() && !had_time) inquiry->awaits_voters = true;
    }
    ask_for_common_revision(inquiry);
  };
  ask_for_hashes(network_, hasher_, 0, inquiry->home, std::move(note));
}

void RepairService::ask_for_common_revision(const InquiryPtr& inquiry) {
  KeyDispute& dispute = inquiry->dispute;
  dispute.revision = common_revision(dispute.current, dispute.voters);
  dispute.common = dispute.current;
  const auto is_there = [&](const auto& voter) { return voter.second.current_revision == dispute.revision; };
  if (std::ranges::all_of(dispute.current, is_there)) return hash_own_keys(inquiry);
  auto note = [this, inquiry](const PeerAnswers& answers) {
    inquiry->dispute.common = hashes_of_voters(answers, cluster_.facts()->membership.conf_state().voters);
    hash_own_keys(inquiry);
  };
  ask_for_hashes(network_, hasher_, dispute.revision, inquiry->home, std::move(note));
}

void RepairService::hash_own_keys(const InquiryPtr& inquiry) {
  if (inquiry->dispute.common.empty()) return judge(inquiry);
  // After a linearizable read, this member has applied everything that the others had when they answered.
  auto hash = [this, inquiry](const base::Result<>& confirmed) {
    KeyDispute& dispute = inquiry->dispute;
    const StorePosition position = position_of(storage_);
    if (confirmed) dispute.after = position;
    // At the compact revision, only the question for the current revision avoids the stored hash of that compaction.
    const std::int64_t revision = position.revision == dispute.revision ? 0 : dispute.revision;
    hasher_.hash(revision, inquiry->home, [this, inquiry](const base::Result<KeyHasher::Hash>& own) {
      if (own && own->of_keys.revision == inquiry->dispute.revision) inquiry->dispute.own = own->of_keys;
      judge(inquiry);
    });
  };
  cluster_.read_indexer().request(std::move(hash), inquiry->home,
                                  basics_.clock.now() + basics_.config.election_timeout);
}

void RepairService::judge(const InquiryPtr& inquiry) {
  DisputeVerdict verdict = judge_dispute(inquiry->dispute);
  const bool undecided = verdict.outcome == DisputeVerdict::Outcome::kUndecided;
  if (undecided && !inquiry->call->done() && (++inquiry->attempts < kComparisonAttempts || inquiry->awaits_voters))
    return cluster_.retry_later(inquiry->home, [this, inquiry] { ask_for_positions(inquiry); });
  // Another thread may hold the last reference to the inquiry.
  const net::CallRef call = std::move(inquiry->call);
  if (call->done()) return;
  if (verdict.outcome != DisputeVerdict::Outcome::kOutvoted)
    return call->finish(net::StatusCode::kFailedPrecondition, verdict.reason);
  const auto begun = repairs_.report({repair::Finding::Kind::kRequested, std::move(verdict.reason)});
  begun ? call->reply(std::string()) : call->finish(net::StatusCode::kFailedPrecondition, begun.error().message());
}

}  // namespace etcdpp::server
