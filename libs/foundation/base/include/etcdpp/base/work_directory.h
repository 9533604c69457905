#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/base/temporary.h>

namespace etcdpp::base {

/// How the names of this process's working files in TMPDIR begin, for example "/tmp/etcdppctl-1234".
std::string temporary_stem(std::string_view program);

/// A temporary directory for a tool's working files, which may contain decrypted data. A child process removes it even
/// if this process dies by SIGKILL. The child removes the entries in the reverse order of their names.
class WorkDirectory {
 public:
  static Result<std::unique_ptr<WorkDirectory>> create(const std::string& stem, std::string_view suffix);
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;
  ~WorkDirectory();

  const std::string& path() const { return directory_->path(); }
  /// Has the child remove the directory now, and waits for that. A signal handler may call this.
  void remove_now() const;

 private:
  explicit WorkDirectory(TemporaryDirectory directory) : directory_(std::move(directory)) {}

  std::optional<TemporaryDirectory> directory_;
  pid_t cleaner_ = -1;
  /// The child acts on each byte from this socket, and when it is closed.
  int socket_ = -1;
};

}  // namespace etcdpp::base
