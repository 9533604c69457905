#include <etcdpp/api/maintenance/repair_service.h>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/peering/corruption_checks.h>
#include <etcdpp/peering/peer_network.h>

namespace etcdpp::server {

namespace {

constexpr int kComparisonAttempts = 5;
constexpr base::Duration kMinHashPatience = std::chrono::minutes(1);

/// How many other voters have each hash of the same revisions as `own`.
std::map<std::uint32_t, std::size_t> count_hashes(const mvcc::KeyValueHash& own, const PeerAnswers& answers,
                                                  const std::vector<raft::NodeId>& voters) {
  std::map<std::uint32_t, std::size_t> counts;
  for (const auto& [id, answer] : answers) {
    const auto other = read_hash(answer);
    if (other && other->of_keys.compact_revision == own.compact_revision && std::ranges::count(voters, id) != 0)
      ++counts[other->of_keys.hash];
  }
  return counts;
}

}  // namespace

void RepairService::add_methods() {
  gate_.serve("/etcdpp.Repair/Refill", this, &RepairService::refill);
}

void RepairService::refill(net::CallRef call, const Caller& /*caller*/, std::string_view /*message*/) {
  if (call->metadata("member-id") != base::hex(cluster_.state().member_id))
    return call->finish(net::StatusCode::kFailedPrecondition, "another member answers at its address");
  net::Executor& home = call->executor();
  hasher_.hash(0, home, [this, call = std::move(call)](const base::Result<KeyHasher::Hash>& own) mutable {
    if (call->done()) return;
    if (!own) return refuse(*call, own.error());
    compare(std::move(call), own->of_keys, kComparisonAttempts);
  });
}

void RepairService::compare(net::CallRef call, const mvcc::KeyValueHash& own, int attempts) {
  net::Executor& home = call->executor();
  auto judge = [this, &home, call = std::move(call), own, attempts](const PeerAnswers& answers) mutable {
    if (call->done()) return;
    const auto decline = [&](std::string why) { call->finish(net::StatusCode::kFailedPrecondition, std::move(why)); };
    const std::vector<raft::NodeId> voters = cluster_.facts()->membership.conf_state().voters;
    const std::size_t majority = voters.size() / 2 + 1;
    std::size_t compared = 0;
    for (const auto& [hash, count] : count_hashes(own, answers, voters)) {
      compared += count;
      if (hash == own.hash && count + std::ranges::count(voters, cluster_.state().member_id) >= majority)
        return decline(fmt::format("its keys are those of a majority, at revision {}", own.revision));
      if (hash == own.hash || count < majority) continue;
      const auto begun = refill_(fmt::format("at revision {}, HashKV is {} here, and {} on {} of {} voting members",
                                             own.revision, own.hash, hash, count, voters.size()));
      return begun ? call->reply(std::string()) : decline(begun.error().message());
    }
    if (attempts == 1)
      return decline(
          fmt::format("no majority agrees against it: {} other voting members have told their hash of revision "
                      "{}, and {} equal ones are needed",
                      compared, own.revision, majority));
    cluster_.retry_later(
        home, [this, call = std::move(call), own, attempts]() mutable { compare(std::move(call), own, attempts - 1); });
  };
  network_.ask_others(
      hash_question(own.revision), std::max(kMinHashPatience, hasher_.patience()),
      [&home, judge = std::move(judge)](PeerAnswers answers) mutable {
        home.post([judge = std::move(judge), answers = std::move(answers)]() mutable { judge(answers); });
      });
}

}  // namespace etcdpp::server
