#include <etcdpp/peering/donor_search.h>

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

#include <etcdpp/base/shell_command.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/peering/repair_rules.h>
#include <etcdpp/state/errc.h>

#include "health_request.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kDonorPollInterval = std::chrono::milliseconds(250);
constexpr base::Duration kDonorLogInterval = std::chrono::seconds(30);

/// The peer URLs of each other voter that the promises file or --initial-cluster names.
std::vector<std::vector<std::string>> urls_of_other_voters(const config::Config& config,
                                                           const repair::Promises& promises) {
  std::vector<std::vector<std::string>> voters;
  std::set<std::string> known;
  for (const MemberRecord& member : promises.members) {
    known.insert(member.peer_urls.begin(), member.peer_urls.end());
    if (member.id != promises.member_id && !member.is_learner && !member.peer_urls.empty())
      voters.push_back(member.peer_urls);
  }
  for (const auto& [name, named] : config.members().value_or(config::InitialCluster())) {
    std::vector<std::string> urls = config::url_texts(named);
    std::erase_if(urls, [&](const std::string& url) { return known.contains(url); });
    if (name != config.name && !urls.empty()) voters.push_back(std::move(urls));
  }
  return voters;
}

bool share_a_url(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

/// Adds the voters that have joined or moved since this member last ran.
void add_voters_of(const PeerHealth& peer, raft::NodeId self, std::vector<std::vector<std::string>>& voters) {
  for (const MemberRecord& member : peer.members) {
    const auto is_same = [&](const std::vector<std::string>& urls) { return share_a_url(urls, member.peer_urls); };
    if (member.id != self && !member.is_learner && !member.peer_urls.empty() && std::ranges::none_of(voters, is_same))
      voters.push_back(member.peer_urls);
  }
}

}  // namespace

base::Result<std::vector<MemberRecord>> wait_for_donor(const RepairOptions& options, const RepairPlan& plan,
                                                       std::shared_ptr<net::Tls> tls, std::function<void()> on_wait) {
  const std::uint64_t self = plan.promises.member_id;
  const std::string data_dir = options.config.effective_data_dir();
  auto voters = urls_of_other_voters(options.config, plan.promises);
  Questions questions(options.clock, std::move(tls), config::peer_source_address(options.config));
  for (base::Instant log_at = options.clock.now();; std::this_thread::sleep_for(kDonorPollInterval)) {
    std::vector<PeerHealth> peers;
    std::vector<std::string> asked;
    for (std::size_t i = 0; i < voters.size(); ++i) {
      PeerHealth& peer = peers.emplace_back(ask_health(questions, voters[i], plan.promises.cluster_id));
      for (const MemberRecord& member : peer.members)
        if (share_a_url(member.peer_urls, voters[i])) peer.id = member.id;
      asked.insert(asked.end(), voters[i].begin(), voters[i].end());
      add_voters_of(peer, self, voters);
    }
    if (proves_removal(peers, self, voters.size() + 1))
      return base::Error(Errc::kRemovedMember,
                         fmt::format("{}. The cluster does not know member {:x}", plan.finding.what, self))
          .with_next_step(
              fmt::format("Move {} away, run `etcdppctl member add` unless `member list` has this member as "
                          "unstarted, and start with --initial-cluster-state=existing",
                          data_dir));
    if (const PeerHealth* const donor = choose_donor(peers, self, plan.decision.floor)) {
      std::vector<MemberRecord> members = donor->members;
      for (MemberRecord& member : members) member.client_urls.clear();
      return members;
    }
    if (on_wait) std::exchange(on_wait, nullptr)();
    if (options.clock.now() < log_at) continue;
    log_at = options.clock.now() + kDonorLogInterval;
    const char* reason = "no voter with an intact database responds";
    for (const PeerHealth& peer : peers) {
      if (!peer.can_donate()) continue;
      reason = "the voters that respond do not list this member";
      if (std::ranges::count(peer.members, self, &MemberRecord::id) == 0) continue;
      reason = "the other voters that respond form no quorum, and none is known to have all entries of this member";
      break;
    }
    options.logger.error(
        "the files of this member are damaged, and it waits for a healthy member to refill it. Its files stay in "
        "place. Start the other members. If that does not help, stop all members, and run `etcdppctl recover` with "
        "all their data directories",
        {{"finding", plan.finding.what},
         {"reason", std::string(reason)},
         {"asked", asked},
         {"command", base::ShellCommand("etcdppctl").word("recover").word("--dry-run").path(data_dir).text()}});
  }
}

}  // namespace etcdpp::server
