#pragma once

#include <limits>
#include <map>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/executor.h>
#include <etcdpp/base/mailbox.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// Runs the small tasks of a member one after the other: renewals and ends of leases, the publication of its name,
/// automatic compactions, and the answers to its own proposals. No task waits for the log or for apply, so a large entry
/// delays none of them.
///
/// Threads: post() from any thread. step() from one thread at a time. Limit: each task belongs to an
/// open call, to a tick or to a proposal of the member itself, and these are limited.
class TaskLoop final : public base::Executor {
 public:
  /// `wake` wakes the thread that steps this loop.
  explicit TaskLoop(const base::Clock& clock, std::function<void()> wake = {}) : clock_(clock) {
    mailbox_.wake_with(std::move(wake));
  }

  void post(base::Task task) override { mailbox_.push_always(std::move(task)); }
  bool is_current() const override { return false; }
  base::Instant now() const override { return clock_.now(); }

  /// Runs the tasks that have arrived, and sends their answers. Returns false if there were none.
  bool step() {
    if (!mailbox_.take(taken_)) return false;
    for (base::Task& task : taken_) task();
    taken_.clear();
    answers_.flush();
    return true;
  }

  /// For tasks: runs `task` at the first tick after `pause`. A member that stops has no ticks, so nothing of this delays its end.
  void run_later(base::Duration pause, base::Task task) { later_.emplace(clock_.now() + pause, std::move(task)); }
  /// The task of a tick calls this.
  void run_due(base::Instant tick) {
    while (!later_.empty() && later_.begin()->first <= tick) later_.extract(later_.begin()).mapped()();
  }

  /// For tasks: these answers are sent at the end of the step.
  AnswerBatch& answers() { return answers_; }

 private:
  const base::Clock& clock_;
  base::Mailbox<base::Task> mailbox_{std::numeric_limits<std::size_t>::max()};
  std::vector<base::Task> taken_;
  std::multimap<base::Instant, base::Task> later_;
  AnswerBatch answers_;
};

}  // namespace etcdpp::server
