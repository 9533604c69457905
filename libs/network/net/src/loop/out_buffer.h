#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <string_view>

namespace etcdpp::net {

/// Collects the bytes for a socket. There is one per I/O thread; a session fills it, and it is written at once. Only
/// the frame that crosses the soft limit can exceed it. With TLS, a second one collects the records.
class OutBuffer {
 public:
  explicit OutBuffer(std::size_t soft_limit) : soft_limit_(soft_limit) {}

  /// From this size on, full() is true. Reserved bytes always fit.
  void set_soft_limit(std::size_t bytes) { soft_limit_ = bytes; }
  bool full() const { return size_ >= soft_limit_; }
  /// The number of bytes until the buffer is full.
  std::size_t room() const { return full() ? 0 : soft_limit_ - size_; }
  std::size_t size() const { return size_; }
  std::string_view view() const { return {data_, size_}; }
  void clear() { size_ = 0; }

  /// Uninitialised room for `bytes` after the existing data. Call commit() with the number of bytes that were used.
  char* reserve(std::size_t bytes) {
    if (size_ + bytes > capacity_) grow(size_ + bytes);
    return data_ + size_;
  }
  void commit(std::size_t bytes) { size_ += bytes; }
  void append(std::string_view bytes) {
    if (bytes.empty()) return;
    std::memcpy(reserve(bytes.size()), bytes.data(), bytes.size());
    commit(bytes.size());
  }

 private:
  /// The data begins this far behind the start of its memory. Large allocations begin at a page boundary, and so does
  /// the buffer into which OpenSSL copies each record. On AMD's Zen 3, glibc's memcpy is over 20 times slower if the
  /// target's offset in its page is 1 to 31 bytes above the source's.
  static constexpr std::size_t kSkew = 1024;

  void grow(std::size_t at_least) {
    const std::size_t capacity = std::max({at_least, capacity_ * 2, std::size_t{32 * 1024}});
    auto larger = std::make_unique_for_overwrite<char[]>(kSkew + capacity);
    if (size_ > 0) std::memcpy(larger.get() + kSkew, data_, size_);
    memory_ = std::move(larger);
    data_ = memory_.get() + kSkew;
    capacity_ = capacity;
  }

  std::size_t soft_limit_;
  std::unique_ptr<char[]> memory_;
  char* data_ = nullptr;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace etcdpp::net
