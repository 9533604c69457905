#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace etcdpp::base {

/// Keys, values and frames are byte strings. A view is valid only during the call, unless a comment says otherwise.
using Bytes = std::string;
using BytesView = std::string_view;

inline void put_be64(char* out, std::uint64_t v) {
  v = __builtin_bswap64(v);
  std::memcpy(out, &v, 8);
}
inline std::uint64_t get_be64(const char* in) {
  std::uint64_t v;
  std::memcpy(&v, in, 8);
  return __builtin_bswap64(v);
}
inline void put_le64(char* out, std::uint64_t v) { std::memcpy(out, &v, 8); }
inline std::uint64_t get_le64(const char* in) {
  std::uint64_t v;
  std::memcpy(&v, in, 8);
  return v;
}

/// Formats each byte, or a number, as lower-case hexadecimal. A number has no leading zeros, like the ids that etcd prints.
std::string hex(BytesView bytes);
std::string hex(std::uint64_t id);

/// Escapes everything that could control a terminal: each byte that is not printable ASCII becomes \xNN, and a
/// backslash is doubled.
std::string printable(BytesView bytes);

/// Immutable bytes that several owners share. The payload of an entry is passed from the socket to the log, to the
/// peers and to apply without being copied.
///
/// Threads: each copy may be used in a different thread.
class SharedBytes {
 public:
  SharedBytes() = default;
  /// Copies `bytes` once, into one allocation.
  explicit SharedBytes(BytesView bytes) : SharedBytes(bytes.size()) {
    if (!bytes.empty()) std::memcpy(mutable_data(), bytes.data(), bytes.size());
  }
  /// Allocates `size` bytes without initialising them. Fill them through mutable_data() before anybody else sees the
  /// object.
  explicit SharedBytes(std::size_t size) {
    if (size == 0) return;
    block_ = static_cast<Block*>(::operator new(sizeof(Block) + size));
    new (block_) Block{{1}, size};
  }
  SharedBytes(const SharedBytes& other) noexcept : block_(other.block_) {
    if (block_) block_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  SharedBytes(SharedBytes&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  SharedBytes& operator=(SharedBytes other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~SharedBytes() {
    if (block_ && block_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) ::operator delete(block_);
  }

  std::size_t size() const { return block_ ? block_->size : 0; }
  bool empty() const { return size() == 0; }
  const char* data() const { return block_ ? reinterpret_cast<const char*>(block_ + 1) : nullptr; }
  BytesView view() const { return {data(), size()}; }
  char* mutable_data() { return reinterpret_cast<char*>(block_ + 1); }
  /// Whether no other object shares these bytes.
  bool unique() const { return !block_ || block_->owners.load(std::memory_order_acquire) == 1; }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) { return a.view() == b.view(); }

 private:
  struct Block {
    std::atomic<std::uint32_t> owners;
    std::size_t size;
  };
  Block* block_ = nullptr;
};

}  // namespace etcdpp::base
