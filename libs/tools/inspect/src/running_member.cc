#include <etcdpp/inspect/running_member.h>

#include <fcntl.h>
#include <unistd.h>

namespace etcdpp::inspect {

bool held_by_a_process(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  // Asks which lock would be in the way, without taking one.
  const bool held = ::fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
  ::close(fd);
  return held;
}

}  // namespace etcdpp::inspect
