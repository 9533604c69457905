#include "state_watch.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "../member.h"
#include "peer_network.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kInterval = std::chrono::seconds(4);
constexpr base::Duration kPatience = std::chrono::seconds(2);

}  // namespace

std::string encode_sums(const StateSums::Told& told) {
  nlohmann::json sums = nlohmann::json::array();
  for (const StateSums::Sum& sum : told.sums) sums.push_back({sum.index, sum.sum});
  return nlohmann::json{{"epoch", told.epoch}, {"sums", std::move(sums)}}.dump();
}

std::optional<StateSums::Told> decode_sums(std::string_view text) {
  const auto document = nlohmann::json::parse(text, nullptr, false);
  if (!document.is_object()) return std::nullopt;
  const auto epoch = document.find("epoch"), sums = document.find("sums");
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
  thread_.arm(*this, thread_.now() + kInterval);
  network_.ask_others({.target = "/etcdpp/state-sums"}, kPatience, [this](const PeerAnswers& answers) {
    std::map<raft::NodeId, StateSums::Told> others;
    for (const auto& [id, answer] : answers)
      if (answer.status == 200)
        if (auto told = decode_sums(answer.body)) others[id] = *std::move(told);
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
    log.error("the data of the members differ, and no majority of them is equal; compare them with `etcdppctl endpoint hashkv --cluster`, and replace those that are wrong");
  if (finding.self) diverged();
}

void StateWatch::diverged() {
  member_.set_diverged();
  member_.basics().logger.error("THE DATA OF THIS MEMBER DIFFER from those of a majority, although it has applied the same entries. It does not serve clients any more. Remove it from "
                                "the cluster, and add it again with an empty data directory",
                                {{"local-member-id", base::hex(member_.state().member_id)}});
  member_.cluster().move_leader(raft::kNone, thread_.now() + kInterval, [](const base::Result<>&) {});
  on_diverged_();
}

}  // namespace etcdpp::server
