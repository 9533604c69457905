#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// An open file.
///
/// Threads: one at a time. Errors: the system's error code, with the path and the call as context.
/// Durability: nothing is durable before sync_data() or sync_all() has returned. A failed sync is never repeated,
/// because the kernel may have dropped the unwritten pages; the owner stops the member instead.
class File {
 public:
  virtual ~File() = default;
  virtual const std::string& path() const = 0;
  virtual Result<std::uint64_t> size() const = 0;
  /// Reads up to `length` bytes at `offset`. It returns fewer only at the end of the file.
  virtual Result<std::size_t> read_at(std::uint64_t offset, char* out, std::size_t length) = 0;
  /// Writes all of `bytes` at `offset`. If it fails, any prefix of them may have been written.
  virtual Result<> write_at(std::uint64_t offset, std::string_view bytes) = 0;
  /// Makes contents and size durable (fdatasync).
  virtual Result<> sync_data() = 0;
  /// Makes contents and all metadata durable (fsync).
  virtual Result<> sync_all() = 0;
  virtual Result<> truncate(std::uint64_t size) = 0;
  /// Allocates blocks for the bytes [0, size), and extends the file to that length if it is shorter. New bytes read as
  /// zeros.
  virtual Result<> allocate(std::uint64_t size) = 0;
  /// Takes an exclusive lock on the whole file, which lasts until the file is closed (an open-file-description lock, or
  /// flock if the system has none). With `wait` = false it returns kLocked if another process holds the lock.
  virtual Result<> lock(bool wait) = 0;
  /// Removes the clean pages of this file from the page cache, so that the next read comes from the device.
  virtual Result<> drop_cache() = 0;
  /// Skips a hole: returns the first position at or after `offset` that has a block on the disk, or the size of the
  /// file if there is none. All skipped bytes are zero. If the file system cannot report holes, the result is `offset`.
  virtual Result<std::uint64_t> next_data(std::uint64_t offset) { return offset; }
  /// For a file that has been removed: whether its bytes are still needed, because somebody else has it open or because it
  /// has another name (a hard link, as in a copy by `cp -l`). If the file system does not know, it returns true.
  virtual bool needed_by_others() { return false; }
  /// Whether the last name of this file has been removed, so that its data is lost when it is closed. Renaming the file
  /// or its directory does not count. Threads: any.
  virtual bool is_deleted() const { return false; }
};

enum class OpenMode { kReadOnly, kReadWrite, kCreate /* read-write, made if absent */, kCreateTruncate, kCreateNew };

/// All file system calls of the libraries go through an Env, so that tests and the simulator can replace the disk.
///
/// Threads: any. Paths are used as they are given.
class Env {
 public:
  virtual ~Env() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode, unsigned permissions = 0600) = 0;
  virtual bool exists(const std::string& path) = 0;
  /// Lists the names in a directory, sorted, without "." and "..".
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;
  /// Creates the directory and its missing parents.
  virtual Result<> make_directories(const std::string& path, unsigned permissions = 0700) = 0;
  virtual Result<> remove(const std::string& path) = 0;
  /// Removes a directory with everything in it. It succeeds if there is no such directory.
  virtual Result<> remove_tree(const std::string& path) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  /// Makes the creation, renaming and removal of files in the directory durable.
  virtual Result<> sync_directory(const std::string& path) = 0;
  /// The number of bytes that this process can still write to the file system of `path`. If the file system does not
  /// report it, the result is the maximum of std::uint64_t.
  virtual Result<std::uint64_t> free_space(const std::string& /*path*/) { return std::numeric_limits<std::uint64_t>::max(); }
  /// Checks whether this process may read and write a file or directory. If not, the error names the owner and the user
  /// of this process, and says what to do. It succeeds if the file does not exist, or if the file system has no owners.
  virtual Result<> check_access(const std::string& /*path*/) { return {}; }
  /// Creates one directory. It fails with EEXIST if anything has that name.
  virtual Result<> make_new_directory(const std::string& path, unsigned permissions = 0700) {
    if (exists(path)) return Error(std::make_error_code(std::errc::file_exists), path);
    return make_directories(path, permissions);
  }
  /// Like rename(), but it fails with EEXIST if anything has the name `to`, also a link that leads nowhere.
  virtual Result<> rename_to_new(const std::string& from, const std::string& to) {
    if (exists(to)) return Error(std::make_error_code(std::errc::file_exists), to);
    return rename(from, to);
  }
};

/// The Env of the operating system.
Env& posix_env();

/// Errors of an Env for which the system has no code.
enum class EnvErrc { kLocked = 1 };
std::error_code make_error_code(EnvErrc);

}  // namespace etcdpp::base

template <>
struct std::is_error_code_enum<etcdpp::base::EnvErrc> : std::true_type {};
