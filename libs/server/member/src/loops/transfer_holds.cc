#include <etcdpp/member/loops/transfer_holds.h>

#include <algorithm>

#include <etcdpp/raft/errc.h>

namespace etcdpp::server {

namespace {
/// The leader's own log goes first: with less free space, no segment is kept for a follower.
constexpr std::uint64_t kLeastFreeBesideHolds = 256u << 20;
}  // namespace

void TransferHolds::begin(raft::NodeId to, raft::Index index) {
  holds_.erase(to);
  holds_.emplace(to, Hold{index, appended_});
  needed_after_ = std::min(needed_after_.load(), index);
}

void TransferHolds::end(raft::NodeId to, bool sent, raft::Index index) {
  const auto hold = holds_.find(to);
  if (hold == holds_.end()) return;
  if (!sent) holds_.erase(hold);
  else hold->second.index = std::max(hold->second.index, index);
}

void TransferHolds::release(raft::Index recent, const Match& match) {
  raft::Index needed_after = raft::kNoLimit;
  std::erase_if(holds_, [&](const auto& entry) {
    const auto& [to, hold] = entry;
    const std::optional<raft::Index> has = match(to);
    if (!has || *has >= std::max(hold.index, recent)) return true;
    needed_after = std::min(needed_after, std::max(hold.index, *has));
    return false;
  });
  needed_after_.store(needed_after, std::memory_order_relaxed);
}

raft::Index TransferHolds::limit(raft::Index wanted, const Match& match, raft::Storage& memory) {
  std::erase_if(holds_, [this](const auto& entry) {
    const auto& [to, hold] = entry;
    if (appended_ - hold.appended_before <= hold.sent_bytes + options_.most_bytes()) return false;
    warn_of_another_snapshot(to, "the entries that it lacks are larger than a new snapshot");
    return true;
  });
  release(wanted, match);
  raft::Index allowed = wanted;
  for (auto& [to, hold] : holds_) {
    if (!hold.backlog && appended_ - hold.appended_before > options_.memory_bytes) hold.backlog.emplace(options_.segments);
    if (hold.backlog) hold.backlog->extend(memory, wanted);
    else allowed = std::min(allowed, std::max(hold.index, match(to).value_or(0)));
  }
  return allowed;
}

std::optional<raft::Term> TransferHolds::read(raft::NodeId to, raft::Index previous, std::uint64_t max_bytes, std::vector<raft::Entry>& out) {
  const auto found = holds_.find(to);
  if (found == holds_.end() || !found->second.backlog) return std::nullopt;
  Hold& hold = found->second;
  const auto term = hold.backlog->read(previous, max_bytes, out);
  if (!term) {
    if (term.error().code != raft::Errc::kCompacted) warn_of_another_snapshot(to, term.error().message());
    holds_.erase(found);
    return std::nullopt;
  }
  // Raft may ask for the same entries again and again while the follower takes none.
  if (out.empty() || previous < hold.sent_index) return *term;
  if (hold.sent_index == 0)
    options_.logger.info("sending the entries after a snapshot from the segments of the log", {{"remote-peer-id", base::hex(to)}, {"first-index", previous + 1}});
  hold.sent_index = out.back().index;
  hold.sent_bytes += raft::payload_size(out);
  return *term;
}

std::size_t TransferHolds::segments_to_keep() const {
  const raft::Index needed_after = needed_after_.load(std::memory_order_relaxed);
  const Backlog::Segments& log = options_.segments;
  if (needed_after == raft::kNoLimit || log.env.free_space(log.directory).value_or(0) < kLeastFreeBesideHolds) return 0;
  const auto segments = wal::segments_in(log.env, log.directory);
  return segments ? wal::segments_after(*segments, needed_after).size() : 0;
}

void TransferHolds::warn_of_another_snapshot(raft::NodeId to, const std::string& why) const {
  options_.logger.warn("a member takes so long to install a snapshot that it will need another one", {{"remote-peer-id", base::hex(to)}, {"reason", why}});
}

}  // namespace etcdpp::server
