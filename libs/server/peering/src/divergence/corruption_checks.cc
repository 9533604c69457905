#include <etcdpp/peering/corruption_checks.h>

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/member/member.h>
#include <etcdpp/peering/peer_network.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

net::OutgoingRequest hash_question(std::int64_t revision) {
  net::OutgoingRequest request;
  request.target = "/members/hashkv";
  request.headers = {{"Content-Type", "application/json"}};
  request.body = nlohmann::json{{"revision", revision}}.dump();
  return request;
}

std::optional<PeerHash> read_hash(const PeerAnswer& answer) {
  if (answer.status != 200) return std::nullopt;
  const auto document = nlohmann::json::parse(answer.body, nullptr, false);
  if (!document.is_object()) return std::nullopt;
  // etcd leaves out zeros.
  const auto number = [](const nlohmann::json& object, const char* name) {
    const auto field = object.find(name);
    return field != object.end() && field->is_number_integer() ? field->get<std::int64_t>() : std::int64_t{0};
  };
  const auto header = document.find("header");
  return PeerHash{{static_cast<std::uint32_t>(number(document, "hash")), number(document, "compact_revision"), number(document, "hash_revision")},
                  header != document.end() && header->is_object() ? number(*header, "revision") : 0};
}

std::optional<std::string> why_not_comparable(const mvcc::KeyValueHash& own, const PeerAnswer* answer) {
  constexpr std::size_t kLongestQuote = 200;
  if (answer == nullptr) return "it cannot be reached, or has not answered in time";
  const auto hash = read_hash(*answer);
  if (!hash) return fmt::format("it has answered with status {}: {}", answer->status, answer->body.substr(0, kLongestQuote));
  if (hash->of_keys.compact_revision == own.compact_revision) return std::nullopt;
  return fmt::format("its hash is for compact revision {}, and this member's for {}", hash->of_keys.compact_revision, own.compact_revision);
}

std::vector<raft::NodeId> minority_of(raft::NodeId self, const mvcc::KeyValueHash& own, const PeerHashes& others, std::size_t members) {
  std::map<std::uint32_t, std::vector<raft::NodeId>> by_hash{{own.hash, {self}}};
  for (const auto& [id, other] : others)
    if (other.of_keys.compact_revision == own.compact_revision) by_hash[other.of_keys.hash].push_back(id);
  if (by_hash.size() == 1) return {};
  const std::size_t majority = members / 2 + 1;
  std::vector<raft::NodeId> wrong;
  bool decided = false;
  for (const auto& [hash, ids] : by_hash) {
    if (ids.size() >= majority) decided = true;
    else wrong.insert(wrong.end(), ids.begin(), ids.end());
  }
  return decided ? wrong : std::vector{raft::kNone};
}

CorruptionChecks::Clock::Clock(net::IoThread& thread, base::Duration interval, std::function<void(const Running&)> what)
    : thread_(thread), interval_(interval), what_(std::move(what)) {
  thread_.arm(*this, thread_.clock().now() + interval_);
}

void CorruptionChecks::Clock::on_timer() {
  thread_.arm(*this, thread_.now() + interval_);
  if (!running_.expired()) return;
  const Running running = std::make_shared<bool>();
  running_ = running;
  what_(running);
}

CorruptionChecks::CorruptionChecks(Member& member, PeerNetwork& network, net::IoThread& thread, const KeyHasher& hasher)
    : member_(member), network_(network), thread_(thread), hasher_(hasher) {
  const config::Config& config = member.config();
  if (config.corrupt_check_time > base::Duration{}) present_clock_.emplace(thread, config.corrupt_check_time, [this](const Running& running) { compare_present(running); });
  if (config.feature_gates.compact_hash_check) compaction_clock_.emplace(thread, config.compact_hash_check_time, [this](const Running& running) { compare_compactions(running); });
}

void CorruptionChecks::ask_others(const mvcc::KeyValueHash& own, std::move_only_function<void(PeerHashes)> then) {
  network_.ask_others(hash_question(own.revision), hasher_.patience(), [this, own, then = std::move(then)](const PeerAnswers& answers) mutable {
    const auto facts = member_.facts();
    for (const auto& [id, record] : facts->membership.members()) {
      const auto why = why_not_comparable(own, answers.contains(id) ? &answers.at(id) : nullptr);
      if (why && id != member_.state().member_id)
        member_.basics().logger.warn("failed to compare the keys with another member", {{"remote-peer-id", base::hex(id)}, {"revision", own.revision}, {"error", *why}});
    }
    PeerHashes hashes;
    for (const auto& [id, answer] : answers)
      if (const auto hash = read_hash(answer)) hashes[id] = *hash;
    then(std::move(hashes));
  });
}

void CorruptionChecks::compare_present(const Running& running) {
  if (!member_.state().is_leader() || member_.state().diverged) return;
  const auto failed = [this](const base::Error& error) { member_.basics().logger.warn("failed to check hash kv", {{"error", error.message()}}); };
  hasher_.hash(0, thread_, [this, running, failed](const base::Result<KeyHasher::Hash>& before) {
    if (!before) return failed(before.error());
    ask_others(before->of_keys, [this, running, failed, before = *before](PeerHashes others) {
      // After this, no follower can have a newer revision than this member.
      member_.read_indexer().request(
          [this, running, failed, before, others = std::move(others)](const base::Result<>& confirmed) {
            if (!confirmed) return failed(confirmed.error());
            hasher_.hash(0, thread_, [this, running, failed, before, others](const base::Result<KeyHasher::Hash>& after) {
              if (!after) return failed(after.error());
              judge_present(before, *after, others);
            });
          },
          thread_, thread_.now() + member_.config().request_timeout());
    });
  });
}

void CorruptionChecks::judge_present(const KeyHasher::Hash& before, const KeyHasher::Hash& after, const PeerHashes& others) {
  const mvcc::KeyValueHash &first = before.of_keys, &second = after.of_keys;
  std::optional<raft::NodeId> wrong;
  if (first.revision == second.revision && first.compact_revision == second.compact_revision && first.hash != second.hash) wrong = member_.state().member_id;
  for (const auto& [id, other] : others) {
    const bool differs = other.of_keys.compact_revision == first.compact_revision && other.of_keys.hash != first.hash;
    const bool is_ahead = other.current_revision > after.current_revision || other.of_keys.compact_revision > second.compact_revision;
    if (!wrong && (differs || is_ahead)) wrong = id;
  }
  // As in etcd, there is at most one alarm at a time.
  if (wrong) raise_alarm(*wrong);
  member_.basics().logger.info("finished peer corruption check", {{"number-of-peers-checked", others.size()}});
}

void CorruptionChecks::compare_compactions(const Running& running) {
  if (!member_.state().is_leader() || member_.state().diverged) return;
  std::vector<mvcc::KeyValueHash> hashes = member_.views().hashes().all();
  std::erase_if(hashes, [this](const mvcc::KeyValueHash& hash) { return hash.revision <= checked_compaction_; });
  std::ranges::reverse(hashes);
  compare_compaction(std::move(hashes), running);
}

void CorruptionChecks::compare_compaction(std::vector<mvcc::KeyValueHash> newest_first, const Running& running) {
  if (newest_first.empty()) return member_.basics().logger.info("finished compaction hash check");
  const mvcc::KeyValueHash own = newest_first.front();
  newest_first.erase(newest_first.begin());
  ask_others(own, [this, running, own, rest = std::move(newest_first)](const PeerHashes& others) mutable {
    const std::size_t members = member_.facts()->membership.members().size();
    const std::vector<raft::NodeId> wrong = minority_of(member_.state().member_id, own, others, members);
    const auto comparable = static_cast<std::size_t>(
        std::ranges::count_if(others, [&own](const auto& other) { return other.second.of_keys.compact_revision == own.compact_revision; }));
    // An older hash is needed if a member could not tell this one.
    if (wrong.empty() && comparable + 1 < members) return compare_compaction(std::move(rest), running);
    if (!wrong.empty()) member_.basics().logger.error("Detected compaction hash mismatch", {{"revision", own.revision}, {"compact-revision", own.compact_revision}});
    for (const raft::NodeId id : wrong) raise_alarm(id);
    checked_compaction_ = own.revision;
    member_.basics().logger.info("finished compaction hash check");
  });
}

void CorruptionChecks::raise_alarm(raft::NodeId id) {
  member_.basics().logger.error("the keys of a member differ from those of the others; raising the alarm CORRUPT", {{"member-id", base::hex(id)}});
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_alarm(etcdserverpb::CORRUPT);
  request.set_memberid(id);
  member_.proposer().propose_own(0, RequestField::kAlarm, request.SerializeAsString(), [](const base::Result<ResponseMessage>&) {}, thread_);
}

}  // namespace etcdpp::server
