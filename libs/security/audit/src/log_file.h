#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/base/result.h>

namespace etcdpp::audit {

/// The file or the named pipe that has a certain path, whichever that is at the moment. base::File cannot append, and
/// cannot write to a pipe without blocking.
///
/// Threads: one at a time.
class LogFile {
 public:
  explicit LogFile(std::string path) : path_(std::move(path)) {}
  ~LogFile() { close(); }
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  const std::string& path() const { return path_; }
  bool is_pipe() const;

  /// Opens the file unless the open one still has the path. If that fails, the old file stays open while it has any
  /// name: whoever has renamed it may not have made the new one yet, or not have given it to this user.
  base::Result<> follow_path();
  bool is_open() const { return descriptor_ >= 0; }
  /// Appends some of the bytes to the open file, and returns their number. It is 0 if a pipe stays full for `patience`.
  base::Result<std::size_t> append(std::string_view bytes, std::chrono::milliseconds patience);
  /// Whether the open file ends within a line, after a full disk or a crash.
  bool ends_within_line() const;

 private:
  void close();

  const std::string path_;
  int descriptor_ = -1;
  dev_t device_ = 0;
  ino_t inode_ = 0;
  bool within_line_ = false;
};

}  // namespace etcdpp::audit
