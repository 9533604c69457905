#include "transfer_holds.h"

#include <algorithm>

namespace etcdpp::server {

void TransferHolds::end(raft::NodeId to, bool sent, raft::Index index) {
  const auto hold = holds_.find(to);
  if (hold == holds_.end()) return;
  if (!sent) holds_.erase(hold);
  else hold->second.index = std::max(hold->second.index, index);
}

raft::Index TransferHolds::limit(raft::Index wanted, const std::function<std::optional<raft::Index>(raft::NodeId)>& match,
                                 std::vector<raft::NodeId>& given_up) {
  raft::Index allowed = wanted;
  for (auto it = holds_.begin(); it != holds_.end();) {
    const auto& [to, hold] = *it;
    const std::optional<raft::Index> has = match(to);
    const bool too_much = appended_ - hold.appended_before > kMostBytes;
    if (too_much) given_up.push_back(to);
    if (!has || *has >= std::max(hold.index, wanted) || too_much) {
      it = holds_.erase(it);
      continue;
    }
    allowed = std::min(allowed, std::max(hold.index, *has));
    ++it;
  }
  return allowed;
}

}  // namespace etcdpp::server
