#include "members_by_log.h"

#include <string>
#include <string_view>

#include <etcdpp/raft/conf_change_codec.h>

namespace etcdpp::sim {

std::vector<raft::NodeId> MembersByLog::ids(bool learners) const {
  std::vector<raft::NodeId> ids;
  for (const auto& [id, learner] : present_)
    if (learner == learners) ids.push_back(id);
  return ids;
}

bool MembersByLog::apply(const raft::Entry& entry) {
  if (entry.type == raft::EntryType::kNormal) return true;
  const auto change = raft::decode_conf_change(entry.data.view());
  if (!change) return false;
  const auto found = present_.find(change->node_id);
  if (removed_.contains(change->node_id)) return true;
  if (change->type == raft::ConfChangeType::kRemoveNode) {
    // The last voter stays.
    if (found == present_.end() || voters() == std::vector{change->node_id}) return true;
    present_.erase(found);
    removed_.insert(change->node_id);
  } else if (change->context.contains(R"("isPromote":true)")) {
    if (found != present_.end()) found->second = false;
  } else if (found == present_.end()) {
    const bool learner = change->type == raft::ConfChangeType::kAddLearnerNode;
    // An entry may name the limit of the member that has proposed it.
    constexpr std::string_view kLimit = R"("maxLearners":)";
    const std::size_t at = change->context.find(kLimit);
    const std::size_t limit = at == std::string::npos ? max_learners_ : std::stoul(change->context.substr(at + kLimit.size()));
    if (!learner || learners().size() < limit) present_[change->node_id] = learner;
  }
  return true;
}

}  // namespace etcdpp::sim
