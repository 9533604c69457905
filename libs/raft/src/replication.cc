// How a leader sends its log to the followers, and when entries are committed (Raft thesis, 3.5 and 3.6). Hops 5, 8 and
// 9 of a Put.
#include "raft.h"

namespace etcdpp::raft {

bool Raft::append_entries(std::vector<Entry> entries) {
  if (!increase_uncommitted(entries)) {
    say_.warn("{:x} appending new entries to log would exceed uncommitted entry size limit; dropping proposal", id_);
    return false;
  }
  Index index = log_.last_index();
  for (Entry& entry : entries) {
    entry.term = term_;
    entry.index = ++index;
  }
  log_.append(entries);
  // The leader's own acknowledgement waits for its disk, like that of any follower.
  send({.type = MessageType::kAppResp, .to = id_, .index = index});
  return true;
}

bool Raft::increase_uncommitted(std::span<const Entry> entries) {
  const std::uint64_t size = payload_size(entries);
  // One proposal always fits, whatever its size. Entries without payload always fit; become_leader() relies on it.
  if (uncommitted_size_ > 0 && size > 0 && uncommitted_size_ + size > max_uncommitted_size_) return false;
  uncommitted_size_ += size;
  return true;
}

void Raft::broadcast_append() {
  for (const auto& [id, progress] : tracker_.progress)
    if (id != id_) send_append(id);
}

bool Raft::maybe_send_append(NodeId to, bool send_if_empty) {
  Progress* progress = tracker_.progress.find(to);
  if (!progress || progress->paused()) return false;

  const Index previous = progress->next - 1;
  // If the window is full, only an empty message is sent. It carries the commit index, and its answer opens the window
  // again.
  const bool window_is_full = progress->state == ProgressState::kReplicate && progress->inflights.full();
  std::optional<Term> previous_term;
  std::vector<Entry> entries;
  if (const auto in_log = log_.term(previous)) {
    if (window_is_full || log_.entries(progress->next, max_message_size_, entries)) previous_term = *in_log;
  } else if (compacted_entries_) {
    previous_term = compacted_entries_->read(to, previous, max_message_size_, entries);
    if (window_is_full) entries.clear();
  }
  // The entry before `next` is compacted. The follower needs a snapshot.
  if (!previous_term) return maybe_send_snapshot(to, *progress);
  if (entries.empty() && !send_if_empty) return false;

  const std::size_t count = entries.size();
  const std::uint64_t bytes = payload_size(entries);
  send({.type = MessageType::kApp, .to = to, .log_term = *previous_term, .index = previous, .entries = std::move(entries),
        .commit = log_.committed()});
  progress->sent_entries(count, bytes);
  progress->sent_commit = log_.committed();
  return true;
}

void Raft::broadcast_heartbeat() {
  const base::Bytes context = read_only_.heartbeat_context();
  for (auto& [id, progress] : tracker_.progress)
    if (id != id_) send_heartbeat(id, progress, context);
}

void Raft::send_heartbeat(NodeId to, Progress& progress, const base::Bytes& context) {
  // The commit index in a heartbeat must not exceed what the follower is known to have, because the rest of its log may
  // be different.
  const Index commit = has_bug(ClassicBug::kHeartbeatCommitUnchecked) ? log_.committed() : std::min(progress.match, log_.committed());
  send({.type = MessageType::kHeartbeat, .to = to, .commit = commit, .context = context});
  progress.sent_commit = commit;
}

void Raft::handle_append_response(const Message& m, Progress& from) {
  from.recent_active = true;
  if (m.reject) {
    say_.debug("{:x} received MsgAppResp(rejected, hint: (index {}, term {})) from {:x} for index {}", id_, m.reject_hint, m.log_term,
               m.from, m.index);
    // The follower's entry at the hint has the term of the hint. This log can match only where its own term is not
    // higher. Each side skips the terms that the other cannot have, so the leader needs one message per term, not per
    // entry.
    Index match_hint = m.reject_hint;
    if (m.log_term > 0) match_hint = log_.find_conflict_by_term(m.reject_hint, m.log_term).index;
    if (!from.maybe_decrease_to(m.index, match_hint)) return;
    say_.debug("{:x} decreased progress of {:x} to [{}]", id_, m.from, from.describe());
    if (from.state == ProgressState::kReplicate) from.become_probe();
    send_append(m.from);
    return;
  }
  if (m.index > log_.last_index()) {
    say_.warn("{:x} ignored MsgAppResp from {:x} for index {} beyond the log's last {}", id_, m.from, m.index, log_.last_index());
    return;
  }
  // Continue if the follower has new entries, or if this is the answer to a probe.
  if (!from.maybe_update(m.index) && !(from.match == m.index && from.state == ProgressState::kProbe)) return;
  if (from.state == ProgressState::kProbe) {
    from.become_replicate();
  } else if (from.state == ProgressState::kSnapshot && from.match + 1 >= log_.first_index()) {
    // The follower now needs only entries that are in this log. It does not matter which snapshot brought it there.
    say_.debug("{:x} recovered from needing snapshot, resumed sending replication messages to {:x} [{}]", id_, m.from, from.describe());
    from.become_probe();
    from.become_replicate();
  } else if (from.state == ProgressState::kReplicate) {
    from.inflights.free_up_to(m.index);
  }

  if (maybe_commit()) {
    // An entry of this term is committed now, so the reads that waited for that can begin.
    release_postponed_reads();
    broadcast_append();
  } else if (m.from != id_ && from.can_bump_commit(log_.committed())) {
    // The next heartbeat would carry the commit index too, but later.
    send_append(m.from);
  }
  // There may be room for several messages now.
  if (m.from != id_)
    while (maybe_send_append(m.from, false)) {
    }
  if (m.from == lead_transferee_ && from.match == log_.last_index()) {
    say_.info("{:x} sent MsgTimeoutNow to {:x} after received MsgAppResp", id_, m.from);
    send_timeout_now(m.from);
  }
}

bool Raft::maybe_commit() {
  const Index index = tracker_.committed();
  const Term term = has_bug(ClassicBug::kCommitOlderTermByCounting) ? log_.term(index).value_or(0) : term_;
  return log_.maybe_commit({term, index});
}

}  // namespace etcdpp::raft
