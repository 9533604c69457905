#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <etcdpp/base/temporary.h>

namespace etcdpp::history {

/// A private directory in TMPDIR for decrypted data. A child process removes it if this process dies, even by SIGKILL,
/// so the program needs no signal handlers.
class WorkDirectory {
 public:
  static base::Result<std::shared_ptr<WorkDirectory>> create();
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;
  ~WorkDirectory();

  const std::string& path() const { return directory_->path(); }

 private:
  explicit WorkDirectory(base::TemporaryDirectory directory) : directory_(std::move(directory)) {}

  std::optional<base::TemporaryDirectory> directory_;
  pid_t cleaner_ = -1;
  /// The write end of a pipe. The child acts when it is closed.
  int pipe_ = -1;
};

}  // namespace etcdpp::history
