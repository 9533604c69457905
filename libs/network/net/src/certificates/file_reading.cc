#include "file_reading.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <map>
#include <mutex>
#include <system_error>
#include <utility>

#include <etcdpp/base/guarded.h>
#include <etcdpp/net/errc.h>

namespace etcdpp::net {
namespace {

constexpr std::size_t kLargestTlsFile = 64u << 20;
constexpr std::chrono::milliseconds kPatienceWithPipe = std::chrono::minutes(1);

base::Error unreadable_file(int error) {
  return {Errc::kBadTlsFile, std::generic_category().message(error)};
}

base::Result<std::string> read_to_end_of_file(int fd, std::chrono::milliseconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  std::string content;
  std::array<char, 16384> piece;
  while (content.size() <= kLargestTlsFile) {
    const ssize_t got = ::read(fd, piece.data(), piece.size());
    if (got == 0) return content;
    if (got > 0) {
      content.append(piece.data(), static_cast<std::size_t>(got));
    } else if (errno == EAGAIN) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
      if (left.count() <= 0) return base::Error(Errc::kBadTlsFile, "it is not a regular file, and has not ended");
      pollfd readable{fd, POLLIN, 0};
      ::poll(&readable, 1, static_cast<int>(left.count()));
    } else if (errno != EINTR) {
      return unreadable_file(errno);
    }
  }
  return base::Error(Errc::kBadTlsFile, "it is larger than 64 MiB");
}

class PipeContents {
 public:
  base::Result<std::string> of(int fd, const struct stat& status) {
    const std::lock_guard lock(mutex_);
    const std::pair id(status.st_dev, status.st_ino);
    if (const auto known = known_.find(id); known != known_.end()) return known->second;
    auto content = read_to_end_of_file(fd, kPatienceWithPipe);
    if (content && content->empty()) return base::Error(Errc::kBadTlsFile, "it is a pipe to which nobody writes");
    return known_.emplace(id, std::move(content)).first->second;
  }

 private:
  std::mutex mutex_;
  std::map<std::pair<dev_t, ino_t>, base::Result<std::string>> known_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace

base::Result<std::string> read_tls_file(const std::string& path) {
  // It is never destroyed, because handshakes may go on while the process exits.
  static PipeContents& pipes = *new PipeContents;
  // Without O_NONBLOCK, a named pipe without a writer would hold up the thread.
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0 && errno == EACCES) {
    return base::Error(Errc::kBadTlsFile, std::generic_category().message(EACCES))
        .with_next_step("let user " + std::to_string(::geteuid()) + " read the file and enter its directories");
  }
  if (fd < 0) return unreadable_file(errno);
  struct stat status{};
  const bool is_pipe = ::fstat(fd, &status) == 0 && S_ISFIFO(status.st_mode);
  auto content = is_pipe ? pipes.of(fd, status) : read_to_end_of_file(fd, {});
  ::close(fd);
  return content;
}

}  // namespace etcdpp::net
