#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/tree_index.h>

namespace etcdpp::server {

/// Moves the key index to disk while a snapshot arrives, so that the member needs memory only for the snapshot's index.
///
/// The old index cannot be dropped: it serves serializable reads and /livez meanwhile, and the transfer may fail. So
/// each of its regions is written to a file without a name, synced, and mapped from there at the same address. The
/// system then keeps in memory only the pages that are read. A crash leaves nothing behind.
///
/// Threads: start() and end() in any. The apply loop copies and remaps one region at a time, and never waits for the
/// disk to write. Errors: they are logged, and the rest of the index stays in memory.
class IndexSpill : public std::enable_shared_from_this<IndexSpill> {
 public:
  using Post = std::function<void(std::move_only_function<void()>)>;
  struct Options {
    std::weak_ptr<mvcc::TreeIndex> index;
    std::string directory;
    /// An index that is smaller or larger than these stays in memory.
    std::size_t min_bytes = 16U << 20;
    std::size_t max_bytes = 0;
    base::Logger& logger;
    /// Queues work for the apply loop, without waking it.
    Post post_to_apply;
    std::function<void()> wake_apply;
    Post run_slowly;
  };

  /// It must be owned by a shared_ptr.
  explicit IndexSpill(Options options) : options_(std::move(options)) {}
  IndexSpill(const IndexSpill&) = delete;
  IndexSpill& operator=(const IndexSpill&) = delete;
  ~IndexSpill();

  void start();
  /// Moves the index back into memory if it is still in use, which frees the file. Call this before the next start().
  void end();

 private:
  void begin_in_apply();
  void copy_region();
  void write_copy();
  base::Result<> write_and_sync();
  void remap_region();
  void give_up(const base::Error& error) const;

  const Options options_;
  std::atomic<bool> ended_{false};
  int file_ = -1;
  std::vector<std::span<char>> regions_;
  std::size_t done_ = 0;    // the number of regions
  std::size_t offset_ = 0;  // of the next region in the file
  base::Bytes copy_;
};

}  // namespace etcdpp::server
