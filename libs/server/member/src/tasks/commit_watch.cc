#include <etcdpp/member/tasks/commit_watch.h>

#include <etcdpp/base/human_bytes.h>
#include <etcdpp/config/duration.h>

namespace etcdpp::server {

void CommitWatch::watch_commits(base::Instant now, std::uint64_t frozen_index, std::uint64_t committed_index,
                                bool busy) {
  if (busy || committed_index >= watched_index_) {
    watched_index_ = frozen_index;
    watched_since_ = now;
  }
  member_.uncommitted_for.store((now - watched_since_).count(), std::memory_order_relaxed);
}

void CommitReport::begin(AppliedState& state) {
  seen_compaction_ = state.store.compaction().finished_revision();
  if (seen_compaction_ > 0)
    ports_.logger.info("restored last compact revision", {{"meta-bucket-name-key", "finishedCompactRev"},
                                                          {"restored-compact-revision", seen_compaction_}});
  if (!state.store.compaction().idle()) {
    ports_.metrics.compactions.scheduled(state.store.compact_revision(), ports_.clock.now());
    ports_.logger.info("resume scheduled compaction", {{"scheduled-compact-revision", state.store.compact_revision()}});
    ports_.logger.info("compact tree index", {{"revision", state.store.compact_revision()}});
  }
}

void CommitReport::committed(AppliedState& state, const backend::Commit& commit) {
  ports_.metrics.backend_commit.observe(commit.duration);
  ports_.metrics.compacted_rows.add(commit.deleted_rows);
  if (commit.deleted_rows != 0) ports_.metrics.compaction_pause.observe(milliseconds(commit.duration));
  const std::int64_t finished = state.store.compaction().finished_revision();
  if (finished == seen_compaction_) return;
  seen_compaction_ = finished;
  if (const auto took = ports_.metrics.compactions.finished(finished, ports_.clock.now())) {
    ports_.metrics.compaction_total.observe(milliseconds(*took));
    const backend::Sizes sizes = state.backend->sizes();
    const auto stored = ports_.views.hashes().at(finished);
    if (stored)
      ports_.logger.info(
          "storing new hash",
          {{"hash", stored->hash}, {"revision", stored->revision}, {"compact-revision", stored->compact_revision}});
    ports_.logger.info("finished scheduled compaction", {{"compact-revision", finished},
                                                         {"took", config::go_duration(*took)},
                                                         {"hash", stored ? stored->hash : 0},
                                                         {"current-db-size-bytes", sizes.allocated},
                                                         {"current-db-size", base::human_bytes(sizes.allocated)},
                                                         {"current-db-size-in-use-bytes", sizes.quota},
                                                         {"current-db-size-in-use", base::human_bytes(sizes.quota)}});
  }
  ports_.metrics.last_compaction_seconds.store(ports_.clock.wall_milliseconds() / 1000, std::memory_order_relaxed);
}

}  // namespace etcdpp::server
