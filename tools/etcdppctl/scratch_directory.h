#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

#include "interruption.h"

namespace etcdpp::ctl {

/// A directory for unfinished work that disappears at the end, whatever the end is.
///
/// SIGINT, SIGTERM and SIGHUP end the process at once, whatever it is doing; the directory is removed before.
/// After a SIGKILL the directory remains, and the next one with the same path removes it. A lock file keeps two
/// processes out of one directory.
/// Threads: one owner, and one of its own that waits for a signal.
class ScratchDirectory {
 public:
  static base::Result<std::unique_ptr<ScratchDirectory>> create(const std::string& path);
  ~ScratchDirectory();

  const std::string& path() const { return path_; }
  /// Runs `work`, which a signal must not interrupt. The signal counts afterwards.
  base::Result<> without_interruption(const std::function<base::Result<>()>& work);

 private:
  explicit ScratchDirectory(std::string path) : path_(std::move(path)) {}
  void watch(const std::stop_token& stop);
  [[noreturn]] void end_by(int signal) const;

  const std::string path_;
  std::unique_ptr<base::File> lock_;
  Interruption interruption_;
  /// Held during what must not be interrupted.
  std::mutex busy_;
  std::jthread watcher_;
};

}  // namespace etcdpp::ctl
