#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace etcdpp::net {

/// The memory that nghttp2 allocates and frees for every call, for the sessions of one I/O thread.
///
/// The pool hands out the block that was released last, because it is still in the processor's caches. A general
/// allocator cycles through all its blocks, and after a burst of calls these no longer fit into the caches.
///
/// Threads: the I/O thread. Limit: at most kKept bytes of released blocks are kept. The pool outlives the sessions.
class BlockPool {
 public:
  BlockPool() = default;
  BlockPool(const BlockPool&) = delete;
  BlockPool& operator=(const BlockPool&) = delete;
  ~BlockPool();

  void* allocate(std::size_t bytes);
  /// Like std::calloc: the block contains zeros. The result is null if count × bytes overflows.
  void* allocate_zeros(std::size_t count, std::size_t bytes);
  /// Like std::realloc.
  void* reallocate(void* block, std::size_t bytes);
  void release(void* block);
  std::size_t kept_bytes() const { return kept_; }

  static constexpr std::size_t kKept = 4u << 20;

 private:
  static constexpr std::size_t kGrain = 32;
  static constexpr std::size_t kLargest = 1024;

  /// The header in front of each block.
  struct alignas(std::max_align_t) Head {
    std::size_t bytes;  // the size of the block
    Head* next;         // only while the pool keeps the block
  };
  static Head* head_of(void* block) { return static_cast<Head*>(block) - 1; }

  std::array<Head*, kLargest / kGrain + 1> idle_{};
  std::size_t kept_ = 0;
};

}  // namespace etcdpp::net
