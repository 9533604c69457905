// These are the calls by which LMDB changes its file. A shared library that calls pwrite uses the definition of the
// executable first, so these replace the ones of the C library. Calls that do not concern the database of a simulated
// disk are passed on.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>

#include "disk.h"

namespace {

using etcdpp::sim::Disk;

template <typename Function>
Function next(const char* name) {
  return reinterpret_cast<Function>(::dlsym(RTLD_NEXT, name));
}

int fail(int code) {
  errno = code;
  return -1;
}

}  // namespace

#define ETCDPP_EXPORTED __attribute__((visibility("default")))

extern "C" {

ETCDPP_EXPORTED ssize_t pwrite(int fd, const void* data, size_t size, off_t offset) {
  static const auto real = next<ssize_t (*)(int, const void*, size_t, off_t)>("pwrite");
  if (const auto [disk, file] = Disk::database(fd); file)
    if (const int code = disk->write(*file, fd, data, size, static_cast<std::uint64_t>(offset))) return fail(code);
  return real(fd, data, size, offset);
}

ETCDPP_EXPORTED ssize_t write(int fd, const void* data, size_t size) {
  static const auto real = next<ssize_t (*)(int, const void*, size_t)>("write");
  if (const auto [disk, file] = Disk::database(fd); file) {
    const auto offset = static_cast<std::uint64_t>(::lseek(fd, 0, SEEK_CUR));
    if (const int code = disk->write(*file, fd, data, size, offset)) return fail(code);
  }
  return real(fd, data, size);
}

ETCDPP_EXPORTED ssize_t writev(int fd, const struct iovec* parts, int count) {
  static const auto real = next<ssize_t (*)(int, const struct iovec*, int)>("writev");
  if (const auto [disk, file] = Disk::database(fd); file) {
    auto offset = static_cast<std::uint64_t>(::lseek(fd, 0, SEEK_CUR));
    for (int i = 0; i < count; ++i) {
      if (const int code = disk->write(*file, fd, parts[i].iov_base, parts[i].iov_len, offset)) return fail(code);
      offset += parts[i].iov_len;
    }
  }
  return real(fd, parts, count);
}

ETCDPP_EXPORTED ssize_t pwritev(int fd, const struct iovec* parts, int count, off_t offset) {
  static const auto real = next<ssize_t (*)(int, const struct iovec*, int, off_t)>("pwritev");
  if (const auto [disk, file] = Disk::database(fd); file) {
    auto at = static_cast<std::uint64_t>(offset);
    for (int i = 0; i < count; ++i) {
      if (const int code = disk->write(*file, fd, parts[i].iov_base, parts[i].iov_len, at)) return fail(code);
      at += parts[i].iov_len;
    }
  }
  return real(fd, parts, count, offset);
}

// The real file is only what LMDB maps, so it is never synced.
ETCDPP_EXPORTED int fdatasync(int fd) {
  static const auto real = next<int (*)(int)>("fdatasync");
  const auto [disk, file] = Disk::database(fd);
  if (!file) return real(fd);
  const int code = disk->sync(*file);
  return code ? fail(code) : 0;
}

ETCDPP_EXPORTED int fsync(int fd) {
  static const auto real = next<int (*)(int)>("fsync");
  const auto [disk, file] = Disk::database(fd);
  if (!file) return real(fd);
  const int code = disk->sync(*file);
  return code ? fail(code) : 0;
}

ETCDPP_EXPORTED int ftruncate(int fd, off_t size) noexcept {
  static const auto real = next<int (*)(int, off_t)>("ftruncate");
  if (const auto [disk, file] = Disk::database(fd); file)
    if (const int code = disk->resize(*file, static_cast<std::uint64_t>(size))) return fail(code);
  return real(fd, size);
}

// LMDB would write through its map only with MDB_WRITEMAP, which the house forbids: the simulator would not see it.
ETCDPP_EXPORTED int msync(void* at, size_t size, int flags) {
  static const auto real = next<int (*)(void*, size_t, int)>("msync");
  if (Disk::any()) return fail(ENOTSUP);
  return real(at, size, flags);
}

// The secrets of seals come from the kernel. They decide about checksums, and so about sizes, once a value contains one.
ETCDPP_EXPORTED ssize_t getrandom(void* buffer, size_t size, unsigned flags) {
  static const auto real = next<ssize_t (*)(void*, size_t, unsigned)>("getrandom");
  if (!Disk::any()) return real(buffer, size, flags);
  for (size_t i = 0; i < size; ++i) static_cast<char*>(buffer)[i] = static_cast<char>(Disk::kernel_random().next());
  return static_cast<ssize_t>(size);
}

}  // extern "C"
