#pragma once

#include <cstdint>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/mvcc/view.h>
#include <etcdpp/state/applied_state.h>
#include <etcdpp/state/member_state.h>
#include <etcdpp/state/metrics/member_metrics.h>

namespace etcdpp::server {

/// Notices when the database does not commit what is due, and says for how long in MemberState::uncommitted_for.
///
/// Threads: the task loop.
class CommitWatch {
 public:
  explicit CommitWatch(MemberState& member) : member_(member) {}

  /// Call this at each tick. `busy` means that the commit is late for a good reason: an entry that changes millions of
  /// rows delays it on every member, and another leader would do no better.
  void watch_commits(base::Instant now, std::uint64_t frozen_index, std::uint64_t committed_index, bool busy);

 private:
  MemberState& member_;
  std::uint64_t watched_index_ = 0;  // this index was frozen at watched_since_, and is not committed yet
  base::Instant watched_since_{};
};

/// Counts the commits of the database, and logs the compactions that they finish.
///
/// Threads: the commit loop.
class CommitReport {
 public:
  struct Ports {
    const base::Clock& clock;
    base::Logger& logger;
    MemberMetrics& metrics;
    mvcc::Views& views;
  };
  explicit CommitReport(Ports ports) : ports_(ports) {}

  /// Call this with each state before its commit loop runs.
  void begin(AppliedState& state);
  void committed(AppliedState& state, const backend::Commit& commit);

 private:
  Ports ports_;
  std::int64_t seen_compaction_ = -1;
};

}  // namespace etcdpp::server
