#pragma once

#include <algorithm>
#include <cstddef>

namespace etcdpp::server {

/// Decides when to return free memory to the system. An allocator keeps freed memory for its thread until that thread
/// allocates again. After a peak, that may never happen.
///
/// Pure: the owner passes the size of the process's own memory once per second. The result is true when it has stopped
/// growing, and again 2, 3, 4, … 60 seconds later, because a part of the peak may still be in use at first.
class PeakWatch {
 public:
  bool is_over(std::size_t bytes) {
    const bool grows = bytes > last_ + std::max(kGrowth, last_ / 16);
    last_ = bytes;
    if (grows) pause_ = left_ = 1;
    if (grows || --left_ > 0) return false;
    left_ = pause_ = std::min(pause_ + 1, kLongestPause);
    return true;
  }

 private:
  static constexpr std::size_t kGrowth = 4u << 20;
  static constexpr int kLongestPause = 60;
  std::size_t last_ = 0;
  int pause_ = 1;
  int left_ = 1;
};

/// Measures the memory of the process. It keeps its file in /proc open, because opening costs more than reading.
class MemoryGauge {
 public:
  MemoryGauge();
  ~MemoryGauge();
  MemoryGauge(const MemoryGauge&) = delete;
  MemoryGauge& operator=(const MemoryGauge&) = delete;

  /// The resident memory that does not belong to a file, or 0 without /proc.
  std::size_t own_bytes() const;

 private:
  const int file_;
};

/// Returns the free memory of the calling thread to the system. This takes about a millisecond per gigabyte in use.
void release_free_memory();

}  // namespace etcdpp::server
