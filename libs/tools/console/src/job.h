#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>

#include "answer.h"

namespace etcdpp::console {

/// Work that is too long for a click, in a thread of its own. The destructor waits for it. Threads: one owner.
template <typename T>
class Job {
 public:
  using Work = std::function<base::Result<T>(base::ProgressBar&)>;

  /// The page shows `what` until the bar of the work shows something.
  Job(std::string what, Work work)
      : progress_(std::move(what)), thread_([this, task = std::move(work)] { run(task); }) {}

  bool done() const { return done_; }
  /// Call it when the job is done.
  base::Result<T>& result() { return *result_; }

  /// The progress, the error, or what `describe` makes of the result.
  Answer answer(const std::function<Answer(const T&)>& describe) {
    if (!done()) {
      const std::lock_guard lock(mutex_);
      return Json{{"pending", progress_}};
    }
    if (!result()) return result().error();
    return describe(*result());
  }

 private:
  void run(const Work& work) {
    const base::SystemClock clock;
    base::ProgressBar bar(clock, [this](base::BytesView line) {
      // The line is made for a terminal: "\r", the text, and an escape sequence.
      line = line.substr(1, line.find('\x1b') - 1);
      const std::lock_guard lock(mutex_);
      if (!line.empty()) progress_ = line;
    });
    result_.emplace(work(bar));
    done_ = true;
  }

  std::mutex mutex_;
  std::string progress_ ETCDPP_GUARDED_BY(mutex_);
  std::optional<base::Result<T>> result_;
  std::atomic<bool> done_ = false;
  std::jthread thread_;  // last, so that it ends first
};

}  // namespace etcdpp::console
