#include "lone_survivor.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <etcdpp/base/shell_command.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/state/errc.h>

namespace etcdpp::server {

namespace {

/// The members after all of these entries, and whether each of them only learns.
base::Result<std::map<raft::NodeId, bool>> members_after(const Membership& membership, std::uint64_t applied, const std::vector<raft::Entry>& entries) {
  std::map<raft::NodeId, bool> learners;
  for (const auto& [id, member] : membership.members()) learners[id] = member.is_learner;
  for (const raft::Entry& entry : entries) {
    if (entry.index <= applied || entry.type != raft::EntryType::kConfChange) continue;
    ETCDPP_ASSIGN(const raft::ConfChange change, raft::decode_conf_change(entry.data.view()));
    if (change.type == raft::ConfChangeType::kRemoveNode) learners.erase(change.node_id);
    else if (change.type != raft::ConfChangeType::kUpdateNode) learners[change.node_id] = change.type == raft::ConfChangeType::kAddLearnerNode;
  }
  return learners;
}

bool is_removal_of(const raft::Entry& entry, raft::NodeId member) {
  if (entry.type != raft::EntryType::kConfChange) return false;
  const auto change = raft::decode_conf_change(entry.data.view());
  return change && change->type == raft::ConfChangeType::kRemoveNode && change->node_id == member;
}

}  // namespace

base::Result<> remove_other_members(const Membership& membership, std::uint64_t applied, std::uint64_t self, wal::Wal& log, wal::ReadResult& read, base::Logger& logger,
                                    const std::string& data_dir) {
  raft::HardState state = read.hard_state;
  const std::uint64_t known = std::max(state.commit, applied);
  // The others may have committed any of the later entries, and acknowledged it. Only this member's own removal cannot count.
  const auto removed = std::ranges::find_if(read.entries, [&](const raft::Entry& entry) { return entry.index > known && is_removal_of(entry, self); });
  const auto dropped = static_cast<std::size_t>(read.entries.end() - removed);
  read.entries.erase(removed, read.entries.end());
  state.commit = known;
  if (!read.entries.empty()) {
    const raft::Entry& last = read.entries.back();
    state.commit = std::max(known, last.index);
    // A crash can leave entries without the hard state that was written with them.
    if (last.term > state.term) state = {.term = last.term, .vote = raft::kNone, .commit = state.commit};
  }
  const std::uint64_t kept = state.commit - known;
  ETCDPP_ASSIGN(const auto learners, members_after(membership, applied, read.entries));
  const auto own = learners.find(self);
  if (own == learners.end() || own->second)
    return base::Error(Errc::kBadDataDirectory,
                       fmt::format("--force-new-cluster: member {:x} has no vote in its cluster, so it cannot go on alone. Its data are whole, and `{}` shows the new "
                                   "cluster that can be made of them",
                                   self, base::ShellCommand("etcdppctl").word("recover").word("--dry-run").path(data_dir).text()));
  std::vector<raft::Entry> removals;
  for (const auto& [id, learner] : learners) {
    if (id == self) continue;
    const raft::ConfChange change{.type = raft::ConfChangeType::kRemoveNode, .node_id = id};
    removals.push_back({raft::EntryType::kConfChange, state.term, ++state.commit, raft::encode_conf_change(change)});
  }
  if (removals.empty() && kept == 0) return {};
  if (!removals.empty())
    logger.warn("FORCING A NEW CLUSTER: this member goes on alone; never start the other members with their old data again",
                {{"local-member-id", base::hex(self)}, {"removed-members", removals.size()}, {"commit-index", state.commit},
                 {"kept-uncommitted-entries", kept}, {"dropped-entries", dropped}});
  ETCDPP_TRY(log.append(state, removals));
  ETCDPP_TRY(log.sync());
  read.hard_state = state;
  read.entries.insert(read.entries.end(), removals.begin(), removals.end());
  return {};
}

}  // namespace etcdpp::server
