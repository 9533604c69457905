// Whether the answers in a ClusterReport allow a command to change the cluster.
#include <algorithm>

#include <fmt/format.h>

#include "cluster_report.h"

namespace etcdpp::ctl {

std::optional<std::string> ClusterReport::obstacle_to_changes() const {
  for (const EndpointAnswer& answer : given)
    if (answer.status && answer.status->header().cluster_id() != cluster_id)
      return "the endpoint " + answer.endpoint + " belongs to another cluster";
  if (answering_voters() < needed() && !shows_majority())
    return fmt::format("only {} of {} voting members answer, so the cluster cannot change anything", answering_voters(),
                       voters());
  if (serving_endpoints().empty()) return "no member that has a leader serves";
  return std::nullopt;
}

std::optional<std::string> ClusterReport::obstacle_to_room() const {
  if (auto obstacle = obstacle_to_changes()) return obstacle;
  if (has_alarm(etcdserverpb::CORRUPT)) return "the alarm CORRUPT must be cleared first";
  // Its alarm would come back at once.
  for (const MemberAnswer& answer : members)
    if (!answer.status && answer.obstacle != Obstacle::kNotStarted)
      return answer.title() + " does not answer, which must be fixed first";
  return std::nullopt;
}

std::optional<std::string> ClusterReport::obstacle_to_replacement(const MemberAnswer& lost) const {
  if (lost.hidden())
    return fmt::format("{} may be running: at {}, {}; use `member remove` and `member add` if you know that it is lost",
                       lost.title(), lost.endpoint, lost.error);
  // Here, even a doubtful word of a member counts.
  const auto hearing =
      std::ranges::find_if(members, [&](const MemberAnswer& other) { return other.metrics.hears(lost.member.id()); });
  const MemberAnswer* const listener = hearing == members.end() ? nullptr : &*hearing;
  if ((runs(lost) || listener) && !has_wrong_keys(lost)) {
    const std::string sign = lost.speaks() ? "answers at " + lost.endpoint
                             : listener    ? "runs, because " + listener->title() + " hears it"
                                           : "runs, although connections to it fail";
    return fmt::format("{} {}, so its data are there; stop it first if you want to replace it nevertheless",
                       lost.title(), sign);
  }
  if (auto obstacle = obstacle_to_changes()) return obstacle;
  // The new member has no data yet, so the others must be able to go on without it. The server counts a new learner
  // like one more voter.
  const std::size_t others = answering_voters(lost.member.id());
  const std::size_t majority = (voters() + (lost.member.islearner() && voters() > 1 ? 1 : 0)) / 2 + 1;
  if (others < majority)
    return fmt::format("only {} other voting members answer, and {} are needed to add a member", others, majority);
  if (serving_endpoints(lost.member.id()).empty()) return "no other member that has a leader serves";
  return std::nullopt;
}

}  // namespace etcdpp::ctl
