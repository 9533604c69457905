#include "renamed_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <utility>

namespace etcdpp::config {

bool follow_rename(int& descriptor, const std::string& path) {
  struct stat used{};
  if (::fstat(descriptor, &used) != 0 || !S_ISREG(used.st_mode)) return false;
  if (struct stat named{}; ::stat(path.c_str(), &named) == 0) {
    // Opening a pipe could wait for ever.
    if (!S_ISREG(named.st_mode) || (named.st_dev == used.st_dev && named.st_ino == used.st_ino)) return false;
  }
  const int next = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, used.st_mode & ACCESSPERMS);
  if (next < 0) return false;
  ::close(std::exchange(descriptor, next));
  return true;
}

}  // namespace etcdpp::config
