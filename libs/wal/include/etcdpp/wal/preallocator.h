#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/guarded.h>

namespace etcdpp::wal {

/// Creates the file of the next segment before it is needed. The file is named `0.tmp` or `1.tmp` in turn, and is locked
/// and fully allocated. To start a new segment, the log then only renames this file, instead of allocating 64 MB.
///
/// The `wal-prealloc` thread, or the simulator, calls step(). The Wal calls take().
/// Threads: step(), wait() and take() may run at the same time. take() waits for a running step().
/// Errors: if step() fails, the next take() tries once more and returns the error. A full disk is therefore noticed
/// before an entry is written to the new segment.
class Preallocator {
 public:
  Preallocator(base::Env& env, std::string directory, std::uint64_t segment_size);
  Preallocator(const Preallocator&) = delete;
  Preallocator& operator=(const Preallocator&) = delete;
  /// Removes a file that nobody took, unless the disk is too full to allocate it again.
  ~Preallocator();

  /// Measures how fast this disk syncs blocks that are only allocated, and blocks that contain written zeros. Some file
  /// systems convert allocated blocks in their journal, which makes each sync slower. All further files are made in the
  /// faster way, and so is one that waits already. Call it once. It measures for about a fifth of a second at most. Returns
  /// true if zeros are written.
  bool probe(const base::Clock& clock);

  /// Creates the next file if there is none. Returns false if there was nothing to do.
  bool step();
  /// Blocks until step() has something to do. Returns false if `stop` was requested.
  bool wait(std::stop_token stop);
  /// The same, but for `longest` at most.
  bool wait_for(std::stop_token stop, base::Duration longest);
  /// Whether the last attempt has failed because the disk is full.
  bool lacks_space() const { return lacks_space_.load(); }
  /// Like step(), but also after such an attempt.
  void try_again();
  std::uint64_t segment_size() const { return segment_size_; }

  struct Prepared {
    std::string path;
    std::unique_ptr<base::File> file;
  };
  /// Returns the prepared file, or creates one now. It is locked and contains only zeros.
  base::Result<Prepared> take();

 private:
  base::Result<Prepared> make();
  base::Result<Prepared> make_at(const std::string& path);
  base::Result<bool> zeros_are_quicker(const base::Clock& clock);

  base::Env& env_;
  const std::string directory_;
  const std::uint64_t segment_size_;
  std::atomic<bool> write_zeros_{false};
  std::atomic<bool> lacks_space_{false};

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::optional<Prepared> ready_ ETCDPP_GUARDED_BY(mutex_);
  bool making_ ETCDPP_GUARDED_BY(mutex_) = false;
  bool failed_ ETCDPP_GUARDED_BY(mutex_) = false;
  std::uint64_t count_ = 0;  // used only by the thread that has set making_
};

}  // namespace etcdpp::wal
