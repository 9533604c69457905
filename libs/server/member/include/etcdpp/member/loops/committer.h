#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/result.h>

namespace etcdpp::server {

/// Runs the commit loop of the present database. Between two databases, nothing is committed.
///
/// Threads: one thread calls run() or step(). Any thread may call the others.
/// Errors: those of backend::CommitLoop. The owner then stops the member.
class Committer {
 public:
  /// From now on, the loop of this database runs.
  void use(std::shared_ptr<backend::Backend> backend);
  /// Commits what is frozen, and ends the loop. Returns when the other thread has left it.
  void pause();

  /// Returns after stop(), when everything that is frozen has been committed, or with an error.
  base::Result<> run();
  void stop();
  /// Tells the loop that it has work.
  void wake();
  /// For owners without threads. Returns false if there was nothing to do.
  base::Result<bool> step();

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<backend::Backend> backend_ ETCDPP_GUARDED_BY(mutex_);
  bool running_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool stopping_ ETCDPP_GUARDED_BY(mutex_) = false;
};

}  // namespace etcdpp::server
