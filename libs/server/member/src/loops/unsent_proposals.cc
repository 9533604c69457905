#include <etcdpp/member/loops/unsent_proposals.h>

#include <utility>

#include <etcdpp/raft/conf_change_codec.h>

namespace etcdpp::server {

std::uint64_t UnsentProposals::request_id(const raft::Entry& entry) {
  if (entry.type == raft::EntryType::kConfChange) {
    const auto change = raft::decode_conf_change(entry.data.view());
    return change ? change->id : 0;
  }
  std::uint64_t id = 0;
  const auto decoded = decoder_.decode(entry.data.view(), [&id](const auto& request) { id = request.header().id(); });
  return decoded ? id : 0;
}

std::vector<std::uint64_t> UnsentProposals::keep(const std::vector<raft::Entry>& entries) {
  std::vector<std::uint64_t> refused;
  for (const raft::Entry& entry : entries) {
    const std::size_t cost = sizeof(raft::Proposal) + sizeof entry + entry.data.size();
    const std::uint64_t id = request_id(entry);
    if (bytes_ != 0 && bytes_ + cost > kMaxBytes) {
      refused.push_back(id);
      continue;
    }
    // From now on, the loss of a leader does not concern this request.
    if (!waiters_.set_proposed_at(id, base::Instant::max())) continue;
    bytes_ += cost;
    kept_.push_back({.entries = {entry}, .ticket = id});
  }
  return refused;
}

std::vector<raft::Proposal> UnsentProposals::take(base::Instant now) {
  std::vector<raft::Proposal> wanted;
  for (raft::Proposal& proposal : std::exchange(kept_, {})) {
    const auto deadline = waiters_.set_proposed_at(proposal.ticket, now);
    if (!deadline || *deadline <= now) continue;
    proposal.max_wait_ticks = static_cast<std::uint32_t>((*deadline - now) / tick_) + 1;
    wanted.push_back(std::move(proposal));
  }
  bytes_ = 0;
  return wanted;
}

}  // namespace etcdpp::server
