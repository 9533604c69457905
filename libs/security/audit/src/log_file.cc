#include "log_file.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace etcdpp::audit {
namespace {

/// A file that may only be written counts as complete.
bool lacks_last_line_feed(const std::string& path, off_t size) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (descriptor < 0) return false;
  char last = '\n';
  const bool lacks = ::pread(descriptor, &last, 1, size - 1) == 1 && last != '\n';
  ::close(descriptor);
  return lacks;
}

}  // namespace

bool LogFile::is_pipe() const {
  struct stat facts{};
  return ::stat(path_.c_str(), &facts) == 0 && S_ISFIFO(facts.st_mode);
}

base::Result<> LogFile::follow_path() {
  struct stat facts{};
  if (descriptor_ >= 0 && ::stat(path_.c_str(), &facts) == 0 && facts.st_dev == device_ && facts.st_ino == inode_) {
    if (S_ISREG(facts.st_mode) && facts.st_size == 0) within_line_ = false;  // it has been truncated
    return {};
  }
  const int opened = ::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, 0600);
  if (opened < 0) {
    base::Error error = base::errno_error(errno, path_);
    if (::fstat(descriptor_, &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_nlink == 0) close();
    return error;
  }
  close();
  descriptor_ = opened;
  if (::fstat(descriptor_, &facts) != 0) return base::errno_error(errno, path_);
  device_ = facts.st_dev;
  inode_ = facts.st_ino;
  within_line_ = S_ISREG(facts.st_mode) && facts.st_size > 0 && lacks_last_line_feed(path_, facts.st_size);
  return {};
}

base::Result<std::size_t> LogFile::append(std::string_view bytes, std::chrono::milliseconds patience) {
  const ssize_t taken = ::write(descriptor_, bytes.data(), bytes.size());
  if (taken > 0) {
    within_line_ = bytes[static_cast<std::size_t>(taken) - 1] != '\n';
    return static_cast<std::size_t>(taken);
  }
  if (taken < 0 && errno != EAGAIN && errno != EINTR) {
    const bool reader_has_left = errno == EPIPE;
    base::Error error = base::errno_error(errno, path_);
    if (reader_has_left) close();  // This empties the pipe, so that the next reader begins with a whole line.
    return error;
  }
  pollfd room{.fd = descriptor_, .events = POLLOUT, .revents = 0};
  ::poll(&room, 1, static_cast<int>(patience.count()));
  return std::size_t{0};
}

bool LogFile::ends_within_line() const {
  return within_line_;
}

void LogFile::close() {
  if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
}

}  // namespace etcdpp::audit
