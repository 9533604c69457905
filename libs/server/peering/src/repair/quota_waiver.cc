#include "quota_waiver.h"

#include <algorithm>
#include <utility>

#include <etcdpp/config/source_address.h>
#include <etcdpp/member/member.h>

#include "health_request.h"

namespace etcdpp::server {

namespace {

/// A voter that had space and falls silent may only be restarting, whereas an alarm stays until an operator clears it.
constexpr base::Duration kSilentVoterHasSpaceFor = std::chrono::minutes(1);

}  // namespace

QuotaWaiver::QuotaWaiver(Member& member, std::shared_ptr<net::Tls> tls)
    : member_(member), questions_(member.clock(), std::move(tls), config::peer_source_address(member.config())) {}

void QuotaWaiver::update() {
  const auto facts = member_.facts();
  std::map<raft::NodeId, base::Instant> until;
  for (const auto& [id, voter] : facts->membership.members()) {
    if (voter.is_learner || id == member_.state().member_id) continue;
    const PeerHealth health = ask_health(questions_, voter.peer_urls, member_.state().cluster_id);
    if (health.files == PeerHealth::Files::kNoResponse || health.files == PeerHealth::Files::kRefilling) {
      until[id] = has_space_until_[id];
    } else if (!health.details || (health.details->can_vote && !health.details->exceeds_quota)) {
      until[id] = member_.clock().now() + kSilentVoterHasSpaceFor;
    }
  }
  has_space_until_ = std::move(until);
  const auto with_space = std::ranges::count_if(
      has_space_until_, [now = member_.clock().now()](const auto& voter) { return voter.second > now; });
  member_.waive_quota(std::cmp_greater(with_space, facts->membership.conf_state().voters.size() / 2));
}

}  // namespace etcdpp::server
