#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>

namespace etcdpp::base {

/// Asks the system for the parts of a file that its reader is about to need, so that the reader runs at the disk's
/// bandwidth. The kernel's own readahead needs sequential reads, but a walk through a B-tree jumps around.
///
/// The reader reports each read before it is made. If the file fits into memory, each block is requested once, together
/// with the blocks after it, so the order of the reads does not matter. In a larger file, that could evict pages before
/// they are used, so blocks are requested only where the reader moves forward through the file.
///
/// Every file of posix_env() has one. Threads: one at a time.
class ReadAhead {
 public:
  /// The size of a request. Every kernel accepts it whole, and it is large enough for a cloud volume's limit on
  /// requests per second.
  static constexpr std::uint64_t kBlockBytes = 128U << 10;

  struct Options {
    /// Nothing is requested for a reader that has read less than this.
    std::uint64_t after_bytes = 0;
    /// The number of blocks beyond the current one. A sync of the WAL may have to wait for all of them.
    std::uint64_t blocks_ahead = 0;
    /// Whether the page cache can keep the whole file. The answer is kept until reset().
    std::function<bool()> fits_in_memory{};
    /// Begins to read the block at `offset` into the page cache.
    std::function<void(std::uint64_t offset)> request{};
  };
  explicit ReadAhead(Options options) : options_(std::move(options)) {}
  /// For an open file, which must outlive this object.
  ReadAhead(int descriptor, std::uint64_t after_bytes, std::uint64_t blocks_ahead);

  /// Reports a read. Only its first `blocks_ahead` blocks count, so report a long one in pieces.
  void note(std::uint64_t offset, std::uint64_t length);
  /// Begins anew, as after the page cache was dropped.
  void reset();

 private:
  struct Block {
    bool read = false;
    bool requested = false;
  };
  void enter(std::uint64_t number);

  Options options_;
  std::uint64_t bytes_read_ = 0;
  std::optional<bool> fits_;
  std::optional<std::uint64_t> current_;
  std::unordered_map<std::uint64_t, Block> blocks_;
};

/// The lowest memory limit of this process's control groups, of version 1 or 2. Tests set `root`.
std::optional<std::uint64_t> memory_limit(const std::string& root = "");
/// Whether the page cache can keep a file of this size, on this machine and within memory_limit().
bool fits_in_memory(std::uint64_t file_bytes);

}  // namespace etcdpp::base
