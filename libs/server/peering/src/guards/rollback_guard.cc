#include <etcdpp/peering/rollback_guard.h>

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include <etcdpp/base/bytes.h>

#include "client/running_cluster.h"

namespace etcdpp::server {

namespace {

/// The id of the member follows in hexadecimal. The answer is "TERM INDEX".
constexpr std::string_view kHeardPath = "/etcdpp/heard/";
/// The senders of messages are not checked, so they must not fill the memory.
constexpr std::size_t kMaxRememberedPeers = 1024;

}  // namespace

RollbackGuard::RollbackGuard(std::optional<Start> start, net::HttpServer& server, Ports ports)
    : start_(start), ports_(std::move(ports)) {
  server.handle(std::string(kHeardPath), [this](net::HttpExchangePtr exchange) {
    const std::string id = exchange->request().path.substr(kHeardPath.size());
    const auto peer = std::ranges::find_if(heard_, [&](const auto& known) { return base::hex(known.first) == id; });
    auto response = net::HttpResponse::text(
        200, peer == heard_.end() ? "0 0" : fmt::format("{} {}", peer->second.term, peer->second.index));
    response.headers.emplace_back("X-Etcd-Cluster-ID", base::hex(ports_.member.cluster_id));
    exchange->respond(std::move(response));
  });
}

bool RollbackGuard::admits_incoming(raft::Message& message) {
  remember(message);
  if (!start_) return true;
  if (held_.size() < kMaxHeld) held_.push_back(std::move(message));
  if (held_.size() > 1) return false;
  net::OutgoingRequest question;
  question.target = start_->founded_now ? "/members" : std::string(kHeardPath) + base::hex(ports_.member.member_id);
  ports_.ask_others(question, [this](const Answers& answers) { judge(answers); });
  return false;
}

bool RollbackGuard::admits_removal() {
  // A founder stays in term 1 until the first election, also if it restarts.
  if (!start_ || !(start_->founded_now || start_->term == 1)) return true;
  ports_.on_rollback("the cluster has removed the id that --initial-cluster gives this member");
  return false;
}

// Only these messages prove that something is on their sender's disk.
void RollbackGuard::remember(const raft::Message& message) {
  using enum raft::MessageType;
  const bool acknowledges = message.type == kAppResp && message.index != 0;
  if (message.reject || !(acknowledges || message.type == kVoteResp || message.type == kHeartbeat)) return;
  if (heard_.size() >= kMaxRememberedPeers && !heard_.contains(message.from)) return;
  Heard& heard = heard_[message.from];
  heard.term = std::max(heard.term, message.term);
  // An entry that is not committed may be overwritten. The term is read last, so it is not older than the index.
  const raft::Index committed = ports_.member.committed;
  if (acknowledges && message.term == ports_.member.term)
    heard.index = std::max(heard.index, std::min(message.index, committed));
}

void RollbackGuard::judge(const Answers& answers) {
  for (const auto& [id, answer] : answers)
    if (const std::string evidence = evidence_in(answer); !evidence.empty())
      return ports_.on_rollback(fmt::format("{:x} knows that {}", id, evidence));
  start_.reset();
  for (raft::Message& held : std::exchange(held_, {})) ports_.release(std::move(held));
}

std::string RollbackGuard::evidence_in(const PeerAnswer& answer) const {
  if (answer.status != 200 || !answer.is_of_cluster(ports_.member.cluster_id)) return {};
  if (start_->founded_now) {
    const auto cluster = read_members(answer);
    const auto has_served = [this](const MemberRecord& member) {
      return member.id == ports_.member.member_id && !member.client_urls.empty();
    };
    return cluster && std::ranges::any_of(cluster->members, has_served) ? "this member has served before" : "";
  }
  raft::Term term = 0;
  raft::Index index = 0;
  if (!(std::istringstream(answer.body) >> term >> index)) return {};
  // An only voter elects itself before any message arrives, so the others may have heard of its present term.
  const raft::Term own_term = std::max<raft::Term>(start_->term, ports_.member.term.load());
  if (term <= own_term && index <= start_->last_index) return {};
  return fmt::format("this member was in term {} and had entry {}; its log ends at entry {}, in term {}", term, index,
                     start_->last_index, start_->term);
}

}  // namespace etcdpp::server
