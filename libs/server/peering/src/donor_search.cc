#include <etcdpp/peering/donor_search.h>

#include <algorithm>
#include <set>
#include <thread>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/config/source_address.h>
#include <etcdpp/state/errc.h>

#include "conditions.h"

namespace etcdpp::server {

namespace {

constexpr base::Duration kConditionPatience = std::chrono::seconds(2);
constexpr base::Duration kPauseBetweenRounds = std::chrono::milliseconds(250);
constexpr base::Duration kTellWaitEach = std::chrono::seconds(30);

std::vector<MemberRecord> members_in(const std::string& body) {
  // dump() recurses, so values that are nested deeper than those of a member are left out.
  const auto list = nlohmann::json::parse(body, [](int depth, auto, auto&) { return depth < 8; }, false);
  std::vector<MemberRecord> members;
  if (!list.is_array()) return members;
  for (const auto& item : list)
    if (auto parsed = parse_member_json(item.dump())) members.push_back(std::move(parsed->member));
  return members;
}

std::set<std::string> urls_of_other_voters(const config::Config& config, const repair::Promises& promises) {
  std::set<std::string> urls;
  for (const auto& [name, named] : config.members().value_or(config::InitialCluster()))
    if (name != config.name)
      for (const config::Url& url : named) urls.insert(url.text());
  for (const MemberRecord& member : promises.members)
    for (const std::string& url : member.peer_urls) {
      if (member.id == promises.member_id || member.is_learner)
        urls.erase(url);
      else
        urls.insert(url);
    }
  return urls;
}

}  // namespace

PeerCondition ask_condition(Questions& questions, const std::vector<std::string>& urls, std::uint64_t cluster_id) {
  const auto listed = questions.get(urls, "/members", kConditionPatience);
  if (!listed || listed->status != 200 || !listed->is_of_cluster(cluster_id)) return {};
  const auto told = questions.get(urls, kConditionPath, kConditionPatience);
  if (!told || (told->status != 200 && told->status != 404)) return {};
  PeerCondition found{told->status == 404 ? kSoundCondition : kDamagedCondition, members_in(listed->body)};
  for (const std::string_view word : {kSoundCondition, kRefillingCondition})
    if (told->body == word) found.condition = word;
  return found;
}

base::Result<std::vector<MemberRecord>> wait_for_donor(const RepairOptions& options, const RepairPlan& plan,
                                                       std::shared_ptr<net::Tls> tls) {
  const std::uint64_t self = plan.promises.member_id;
  const std::string data_dir = options.config.effective_data_dir();
  const std::set<std::string> urls = urls_of_other_voters(options.config, plan.promises);
  Questions questions(options.clock, std::move(tls), config::peer_source_address(options.config));
  for (base::Instant tell_at = options.clock.now();; std::this_thread::sleep_for(kPauseBetweenRounds)) {
    std::string denied_by;
    for (const std::string& url : urls) {
      PeerCondition peer = ask_condition(questions, {url}, plan.promises.cluster_id);
      if (peer.condition != kSoundCondition || peer.members.empty()) continue;
      for (MemberRecord& member : peer.members) member.client_urls.clear();
      if (std::ranges::count(peer.members, self, &MemberRecord::id) != 0) return std::move(peer.members);
      denied_by = url;
    }
    if (!denied_by.empty())
      return base::Error(
          Errc::kRemovedMember,
          fmt::format("{}. The member at {} does not know member {:x}. Move {} away, run `etcdppctl member add` unless "
                      "`member list` has this member as unstarted, and start with --initial-cluster-state=existing",
                      plan.finding.what, denied_by, self, data_dir));
    if (options.clock.now() < tell_at) continue;
    tell_at = options.clock.now() + kTellWaitEach;
    options.logger.error(
        "the files of this member are damaged, and it waits for a sound member to refill it. Start the others. If they "
        "are damaged too, stop all, and run this command with the data directories of all",
        {{"finding", plan.finding.what},
         {"asked", std::vector(urls.begin(), urls.end())},
         {"command", base::ShellCommand("etcdppctl").word("recover").word("--dry-run").path(data_dir).text()}});
  }
}

}  // namespace etcdpp::server
