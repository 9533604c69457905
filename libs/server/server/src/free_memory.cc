#include "free_memory.h"

#include <array>
#include <cstdio>
#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

/// This function exists if the program is linked with mimalloc, as etcdppd is.
extern "C" [[gnu::weak]] void mi_collect(bool force);

namespace etcdpp::server {

MemoryGauge::MemoryGauge() : file_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)) {}

MemoryGauge::~MemoryGauge() {
  if (file_ >= 0) ::close(file_);
}

std::size_t MemoryGauge::own_bytes() const {
  std::array<char, 256> text{};
  if (::pread(file_, text.data(), text.size() - 1, 0) <= 0) return 0;
  unsigned long size = 0, resident = 0, of_files = 0;
  const int read = std::sscanf(text.data(), "%lu %lu %lu", &size, &resident, &of_files);
  return read == 3 && resident > of_files ? (resident - of_files) * static_cast<std::size_t>(sysconf(_SC_PAGESIZE)) : 0;
}

void release_free_memory() {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  // A sanitizer replaces malloc. malloc_trim() would start the unused malloc of the system, in several threads at once, which it does not survive.
#else
  if (mi_collect) mi_collect(true);
  else malloc_trim(0);
#endif
}

}  // namespace etcdpp::server
