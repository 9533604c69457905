#pragma once

#include <atomic>
#include <functional>
#include <utility>

#include <etcdpp/base/logger.h>

namespace etcdpp::server {

/// Notices that the WAL or the database of a running member was deleted. Writes to a deleted file still succeed, but
/// no restart would find them. The open database may be the last copy of the data, so the process must keep running
/// (docs/runbooks/deleted-data-directory.md).
///
/// Threads: any.
class DeletionDetector {
 public:
  struct Ports {
    base::Logger& logger;
    std::function<bool()> wal_is_deleted;
    std::function<bool()> database_is_deleted;
    /// Called once, by the check() that finds the deletion.
    std::function<void()> on_deleted;
  };
  explicit DeletionDetector(Ports ports) : ports_(std::move(ports)) {}

  /// Enables check(). Call it right after the files were opened. If they already appear deleted, the file system does
  /// not count links, and detection stays off.
  void start();
  /// Examines the open files, and returns detected(). Call it periodically, and before an error ends the process.
  bool check();
  /// Once true, it stays true. It makes no system call.
  bool detected() const { return detected_.load(); }

 private:
  const Ports ports_;
  std::atomic<bool> enabled_{false};
  std::atomic<bool> detected_{false};
};

}  // namespace etcdpp::server
