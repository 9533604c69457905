#include <etcdpp/base/standard_files.h>

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>

namespace etcdpp::base {

void hold_standard_files() {
  // System calls without the C library's wrappers: sanitizers replace those, and are not ready yet at the first call.
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor) {
    if (::syscall(SYS_fcntl, descriptor, F_GETFD) >= 0) continue;
    // The lowest free number is the missing one, because those below it are taken.
    // Standard output cannot be written, so that its loss is noticed.
    if (::syscall(SYS_openat, AT_FDCWD, "/dev/null", descriptor == STDOUT_FILENO ? O_RDONLY : O_RDWR) != descriptor) std::abort();
  }
}

namespace {

// The dynamic linker calls what is in this section before the initialisers of all libraries.
[[gnu::section(".preinit_array"), gnu::used]] void (*const hold_before_libraries)() = hold_standard_files;

}  // namespace

}  // namespace etcdpp::base
