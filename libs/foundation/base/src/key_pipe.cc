#include <etcdpp/base/key_pipe.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <mutex>
#include <utility>

#include <etcdpp/base/guarded.h>

namespace etcdpp::base {
namespace {

struct RememberedPipes {
  std::mutex mutex;
  std::map<std::pair<dev_t, ino_t>, std::string> contents ETCDPP_GUARDED_BY(mutex);
};

Result<std::string> drain_file(int fd, const std::string& path, std::size_t max_bytes) {
  // Reads block while the pipe has a writer.
  if (::fcntl(fd, F_SETFL, 0) != 0) return errno_error(errno, path);
  std::array<char, 4096> buffer{};
  std::string content;
  while (content.size() <= max_bytes) {
    const ssize_t count = ::read(fd, buffer.data(), buffer.size());
    if (count == 0) return content;
    if (count < 0 && errno != EINTR) return errno_error(errno, path);
    if (count > 0) content.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return errno_error(EFBIG, path);
}

Result<std::string> open_and_drain(const std::string& path, int flags, std::size_t max_bytes) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | flags);
  if (fd < 0) return errno_error(errno, path);
  auto content = drain_file(fd, path, max_bytes);
  ::close(fd);
  return content;
}

}  // namespace

bool is_pipe(const std::string& path) {
  struct stat status = {};
  return ::stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode);
}

Result<std::string> read_key_pipe(const std::string& path, std::size_t max_bytes) {
  // It is never destroyed, because other threads may still run while the process exits.
  static RememberedPipes& pipes = *new RememberedPipes;
  struct stat status = {};
  if (::stat(path.c_str(), &status) != 0) return errno_error(errno, path);
  const std::lock_guard lock(pipes.mutex);
  const auto [known, is_first] = pipes.contents.try_emplace(std::pair(status.st_dev, status.st_ino));
  auto content = open_and_drain(path, is_first ? 0 : O_NONBLOCK, max_bytes);
  if (!content) return content;
  if (!content->empty()) known->second = *content;
  return known->second;
}

Result<std::string> read_key_file(const std::string& path) {
  constexpr std::size_t kMaxBytes = 1U << 20;
  return is_pipe(path) ? read_key_pipe(path, kMaxBytes) : open_and_drain(path, 0, kMaxBytes);
}

}  // namespace etcdpp::base
