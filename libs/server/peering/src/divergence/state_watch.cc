#include <etcdpp/peering/state_watch.h>

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <etcdpp/member/member.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/transport/peer_checks.h>

namespace etcdpp::server {

namespace {

constexpr base::Duration kInterval = transport::kPeerCheckInterval;
static_assert(kInterval < net::HttpClient::kIdleTime, "each question would need a new connection");
constexpr base::Duration kPatience = std::chrono::seconds(2);
/// Whoever changes what enters a sum must change this name.
constexpr const char* kSumsField = "sums2";

}  // namespace

std::string encode_sums(raft::NodeId member, const StateSums::Told& told) {
  nlohmann::json sums = nlohmann::json::array();
  for (const StateSums::Sum& sum : told.sums) sums.push_back({sum.index, sum.sum});
  return nlohmann::json{{"member", member}, {"epoch", told.epoch}, {"sums", nlohmann::json::array()}, {kSumsField, std::move(sums)}}.dump();
}

std::optional<StateSums::Told> decode_sums(raft::NodeId member, std::string_view text) {
  const auto document = nlohmann::json::parse(text, nullptr, false);
  if (!document.is_object()) return std::nullopt;
  const auto sender = document.find("member"), epoch = document.find("epoch"), sums = document.find(kSumsField);
  if (sender == document.end() || !sender->is_number_unsigned() || sender->get<std::uint64_t>() != member) return std::nullopt;
  if (epoch == document.end() || !epoch->is_number_unsigned() || sums == document.end() || !sums->is_array() || sums->size() > StateSums::kKept) return std::nullopt;
  StateSums::Told told{epoch->get<std::uint64_t>(), {}};
  for (const auto& sum : *sums) {
    if (!sum.is_array() || sum.size() != 2 || !sum[0].is_number_unsigned() || !sum[1].is_number_unsigned()) return std::nullopt;
    told.sums.push_back({sum[0].get<std::uint64_t>(), sum[1].get<std::uint64_t>()});
  }
  return told;
}

StateWatch::StateWatch(Member& member, PeerNetwork& network, net::IoThread& thread, std::function<void()> on_diverged)
    : member_(member), network_(network), thread_(thread), on_diverged_(std::move(on_diverged)) {
  thread_.arm(*this, member.clock().now() + kInterval);
}

void StateWatch::on_timer() {
  thread_.arm(*this, transport::next_peer_check(thread_.now()));
  network_.ask_others({.target = "/etcdpp/state-sums"}, kPatience, [this](const PeerAnswers& answers) {
    std::map<raft::NodeId, StateSums::Told> others;
    for (const auto& [id, answer] : answers)
      if (answer.status == 200)
        if (auto told = decode_sums(id, answer.body)) others[id] = *std::move(told);
    judge(others);
  });
}

void StateWatch::judge(const std::map<raft::NodeId, StateSums::Told>& others) {
  if (member_.state().diverged) {
    // It may have been elected again.
    if (member_.state().is_leader()) member_.cluster().move_leader(raft::kNone, thread_.now() + kInterval, [](const base::Result<>&) {});
    return;
  }
  const auto finding = comparison_.compare(member_.apply_loop().state_sums().told(), others, member_.facts()->membership.members().size());
  if (finding.self || finding.unclear || !finding.others.empty()) member_.basics().metrics.state_mismatches.add(1);
  base::Logger& log = member_.basics().logger;
  for (const raft::NodeId id : finding.others)
    log.error("the data of another member differ from those of a majority; replace that member", {{"remote-peer-id", base::hex(id)}});
  if (finding.unclear)
    log.error("the data of the members differ, and no majority of them is equal; compare their hashes, and replace those that are wrong",
              {{"command", command_for_voters(member_.facts()->membership).word("endpoint").word("hashkv").text()}});
  if (finding.self) diverged();
}

void StateWatch::diverged() {
  member_.set_diverged();
  on_diverged_();
  member_.cluster().move_leader(raft::kNone, thread_.now() + kInterval, [](const base::Result<>&) {});
}

}  // namespace etcdpp::server
