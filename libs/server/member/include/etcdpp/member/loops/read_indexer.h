#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/ready.h>
#include <etcdpp/state/entry/request_id.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// Decides when a linearizable read may run: when the leader has confirmed its leadership, and this member has applied
/// everything that was committed at that time (raft thesis, 6.4). All waiting reads share a round.
///
/// No context is ever sent twice, not even to repeat a round. A leader of etcd 3.5 or 3.6 takes each answer to a heartbeat with that
/// context for a confirmation. If the context came again, old answers would confirm it, and all reads that have arrived in between.
///
/// Threads: request() from any thread, release() from the apply loop, everything else from the raft loop. Limit: each read
/// is confirmed by its deadline, and answered at most kApplyPatience later.
class ReadIndexer {
 public:
  /// A confirmed read may outlast a long entry, as in etcd. But while a disk hangs, abandoned reads must not pile up.
  static constexpr base::Duration kApplyPatience = std::chrono::seconds(30);

  using ReadDone = std::move_only_function<void(base::Result<>)>;
  /// Starts a ReadIndex round of raft with this context. If the inbox is full, it returns false, and is called again
  /// later.
  using StartRound = std::function<bool(base::SharedBytes context)>;

  /// A context consists of an id and of `seed`, a random number of this process. So it differs from those of other members and of
  /// earlier processes, even where the ids are the same. `wake` wakes the thread that steps the raft loop.
  ReadIndexer(RequestIdGenerator& ids, const base::Clock& clock, StartRound start_round,
              base::Logger& logger = base::null_logger(), std::uint64_t seed = 0, std::function<void()> wake = [] {});

  /// What a read waits for.
  enum class Until {
    kApplied,    ///< This member has applied everything that was committed when the leader was asked.
    kConfirmed,  ///< The leader has confirmed that it leads. This does not wait for apply.
  };
  /// `done` runs in `home` when a read may begin that sees everything that was written before this call. Otherwise it
  /// gets kTimeout, kLeaderChanged or kStopped.
  void request(ReadDone done, base::Executor& home, base::Instant deadline, Until until = Until::kApplied);

  /// Starts a round for the new reads, asks again if the leader does not answer, and ends the reads whose deadline has
  /// passed. Returns false if there was nothing to do.
  bool step(AnswerBatch& answers);
  /// How often the leader has kept reads waiting, and how often a change of the leader has interrupted reads. As in etcd, the number of
  /// reads does not matter. A long silence counts again every 7 s. Threads: any.
  std::uint64_t slow_rounds() const { return slow_.load(std::memory_order_relaxed); }
  std::uint64_t failed_rounds() const { return failed_.load(std::memory_order_relaxed); }

  /// The answer of the leader. The reads of this round may run when `state.index` has been applied. `applied` is the
  /// index up to which everything is visible; apply stores it before it calls release().
  void confirmed(const raft::ReadState& state, const std::atomic<std::uint64_t>& applied, AnswerBatch& answers);
  /// Everything up to `applied` is visible, so the reads that waited for it may run.
  void release(std::uint64_t applied, AnswerBatch& answers);
  /// The leader has changed. Requests with Until::kConfirmed fail, and the others wait for the next leader.
  void leader_changed(AnswerBatch& answers);
  /// This member has got a leader. It is asked at once about the reads that wait.
  void leader_found();
  void fail_all(const base::Error& why, AnswerBatch& answers);

 private:
  struct Read {
    ReadDone done;
    base::Executor* home;
    base::Instant deadline;
    Until until;
  };
  struct Round {
    std::uint64_t id;
    base::Instant asked_at;
    std::vector<Read> reads;  ///< Empty if the round only repeats those before it.
  };
  void answer(std::vector<Read> reads, const base::Result<>& result, AnswerBatch& answers);
  void ask(std::vector<Read> reads, base::Instant now);
  bool end_late_rounds(base::Instant now, AnswerBatch& answers);
  void drop_needless_rounds();
  void note_retry();
  void end_late_waits(AnswerBatch& answers) ETCDPP_WITH_LOCK(mutex_);

  RequestIdGenerator& ids_;
  const std::uint64_t seed_;
  const base::Clock& clock_;
  const StartRound start_round_;
  base::Logger& logger_;
  const std::function<void()> wake_;

  std::mutex mutex_;
  std::vector<Read> gathered_ ETCDPP_GUARDED_BY(mutex_);
  std::multimap<std::uint64_t, std::vector<Read>> waiting_for_apply_ ETCDPP_GUARDED_BY(mutex_);

  std::atomic<std::uint64_t> slow_{0};
  std::atomic<std::uint64_t> failed_{0};

  // Only the raft loop uses these.
  std::deque<Round> rounds_;  // the first one has reads
  base::Instant repeated_at_{};
  base::Instant next_deadline_ = base::Instant::max();  // no read of a round must be ended before
  std::uint64_t retries_ = 0;                           // since the last answer
  bool must_ask_ = false;                               // the newest round has not reached the present leader
};

}  // namespace etcdpp::server
