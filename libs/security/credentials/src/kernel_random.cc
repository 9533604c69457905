#include "kernel_random.h"

#include <unistd.h>

#include <etcdpp/base/assert.h>

namespace etcdpp::credentials {

std::string kernel_random(std::size_t size) {
  std::string bytes(size, '\0');
  const int failed = ::getentropy(bytes.data(), bytes.size());
  ETCDPP_ASSERT(failed == 0, "the kernel gives no random bytes; allow the system call getrandom");
  return bytes;
}

}  // namespace etcdpp::credentials
