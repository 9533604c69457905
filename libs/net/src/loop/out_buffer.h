#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <string_view>

namespace etcdpp::net {

/// Collects the bytes for a socket. There is one per I/O thread; a session fills it, and it is written at once. Only
/// the frame that crosses the soft limit can exceed it.
class OutBuffer {
 public:
  explicit OutBuffer(std::size_t soft_limit) : soft_limit_(soft_limit) {}

  /// From this size on, full() is true. Reserved bytes always fit.
  void set_soft_limit(std::size_t bytes) { soft_limit_ = bytes; }
  bool full() const { return size_ >= soft_limit_; }
  /// The number of bytes until the buffer is full.
  std::size_t room() const { return full() ? 0 : soft_limit_ - size_; }
  std::size_t size() const { return size_; }
  std::string_view view() const { return {data_.get(), size_}; }
  void clear() { size_ = 0; }

  /// Uninitialised room for `bytes` after the existing data. Call commit() with the number of bytes that were used.
  char* reserve(std::size_t bytes) {
    if (size_ + bytes > capacity_) grow(size_ + bytes);
    return data_.get() + size_;
  }
  void commit(std::size_t bytes) { size_ += bytes; }
  void append(std::string_view bytes) {
    if (bytes.empty()) return;
    std::memcpy(reserve(bytes.size()), bytes.data(), bytes.size());
    commit(bytes.size());
  }

 private:
  void grow(std::size_t at_least) {
    const std::size_t capacity = std::max({at_least, capacity_ * 2, std::size_t{32 * 1024}});
    auto larger = std::make_unique_for_overwrite<char[]>(capacity);
    if (size_ > 0) std::memcpy(larger.get(), data_.get(), size_);
    data_ = std::move(larger);
    capacity_ = capacity;
  }

  std::size_t soft_limit_;
  std::unique_ptr<char[]> data_;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace etcdpp::net
