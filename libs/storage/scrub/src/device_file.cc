#include "device_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace etcdpp::scrub {

namespace {

/// O_DIRECT needs this of offsets, sizes and addresses on all common devices.
constexpr std::size_t kAlignment = 4096;
/// A sync of the log waits for at most one such read.
constexpr std::size_t kMaxReadBytes = std::size_t{128} << 10;

class DeviceFile final : public base::File {
 public:
  DeviceFile(std::string path, int descriptor, AfterRead after_read, Bypass bypass)
      : path_(std::move(path)), descriptor_(descriptor), after_read_(std::move(after_read)) {
    direct_ = bypass == Bypass::kDirect && ::fcntl(descriptor_, F_SETFL, O_DIRECT) == 0;
    // Pages that are read ahead would come from the cache later.
    ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_RANDOM);
  }
  DeviceFile(const DeviceFile&) = delete;
  DeviceFile& operator=(const DeviceFile&) = delete;
  ~DeviceFile() override { ::close(descriptor_); }

  const std::string& path() const override { return path_; }

  base::Result<std::uint64_t> size() const override {
    struct stat status{};
    if (::fstat(descriptor_, &status) != 0) return base::errno_error(errno, path_ + ": fstat");
    return static_cast<std::uint64_t>(status.st_size);
  }

  base::Result<std::size_t> read_at(std::uint64_t offset, char* out, std::size_t length) override {
    std::size_t done = 0;
    while (done < length) {
      const std::size_t before = (offset + done) % kAlignment;
      const std::size_t aligned = (before + length - done + kAlignment - 1) / kAlignment * kAlignment;
      ETCDPP_ASSIGN(const std::size_t got, read_blocks(offset + done - before, std::min(aligned, kMaxReadBytes)));
      if (got <= before) break;
      const std::size_t useful = std::min(got - before, length - done);
      std::memcpy(out + done, blocks_ + before, useful);
      done += useful;
      ETCDPP_TRY(after_read_(got));
    }
    return done;
  }

  base::Result<std::uint64_t> next_data(std::uint64_t offset) override {
    const off_t found = ::lseek(descriptor_, static_cast<off_t>(offset), SEEK_DATA);
    if (found >= 0) return static_cast<std::uint64_t>(found);
    if (errno != ENXIO) return offset;
    ETCDPP_ASSIGN(const std::uint64_t end, size());
    return std::max(end, offset);
  }

  base::Result<> drop_cache() override { return {}; }
  base::Result<> write_at(std::uint64_t /*offset*/, std::string_view /*bytes*/) override { return read_only(); }
  base::Result<> sync_data() override { return read_only(); }
  base::Result<> sync_all() override { return read_only(); }
  base::Result<> truncate(std::uint64_t /*size*/) override { return read_only(); }
  base::Result<> allocate(std::uint64_t /*size*/) override { return read_only(); }
  base::Result<> lock(bool /*wait*/) override { return read_only(); }

 private:
  base::Error read_only() const { return base::errno_error(EBADF, path_); }

  base::Result<std::size_t> read_blocks(std::uint64_t offset, std::size_t length) {
    for (;;) {
      if (!direct_)
        ::posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_DONTNEED);
      const ssize_t got = ::pread(descriptor_, blocks_, length, static_cast<off_t>(offset));
      if (got >= 0) return static_cast<std::size_t>(got);
      const int failure = errno;
      // Some file systems accept the flag, and refuse the read.
      if (failure == EINVAL && std::exchange(direct_, false) && ::fcntl(descriptor_, F_SETFL, 0) == 0) continue;
      if (failure != EINTR) return base::errno_error(failure, path_ + ": read at offset " + std::to_string(offset));
    }
  }

  alignas(kAlignment) char blocks_[kMaxReadBytes];
  const std::string path_;
  const int descriptor_;
  const AfterRead after_read_;
  bool direct_ = false;
};

}  // namespace

base::Result<std::unique_ptr<base::File>> open_device_file(const std::string& path, AfterRead after_read,
                                                           Bypass bypass) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (descriptor < 0) return base::errno_error(errno, path);
  return std::unique_ptr<base::File>(std::make_unique<DeviceFile>(path, descriptor, std::move(after_read), bypass));
}

}  // namespace etcdpp::scrub
