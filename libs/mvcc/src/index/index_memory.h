#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <vector>

namespace etcdpp::mvcc {

/// Allocates the nodes and keys of the index from slabs, each of which has a free list for every size.
///
/// A key with one revision takes only its bytes, rounded up to a multiple of eight, without the header of a general
/// allocator. With a million keys, this saves a fifth of the index.
///
/// A few surviving pieces would keep a slab for ever, as they would keep the pages of a general allocator. So sparse
/// slabs are closed: nothing is allocated from them any more, TreeIndex::repack() moves their pieces, and then they go
/// back to the system. Threads: the owner of the index.
class IndexMemory {
 public:
  IndexMemory() = default;
  IndexMemory(const IndexMemory&) = delete;
  IndexMemory& operator=(const IndexMemory&) = delete;
  ~IndexMemory();

  void* allocate(std::size_t bytes);
  /// `bytes` must be the number that was given to allocate().
  void release(void* piece, std::size_t bytes);
  std::size_t total_bytes() const { return slabs_.size() * kSlab + large_bytes_; }

  /// Closes the sparsest slabs if over a quarter of the open ones is unused. Returns whether pieces have to move.
  bool close_sparse_slabs();
  /// Whether the piece is in a closed slab.
  static bool must_move(void* piece, std::size_t bytes);
  /// Returns one closed and empty slab to the system. Returns false if there is none.
  bool unmap_empty_slab();
  /// Prepares the destruction: release() no longer touches the slabs. Returns whether there are pieces outside of
  /// them, which still have to be released.
  bool abandon_slabs();

 private:
  static constexpr std::size_t kGrain = 8;
  static constexpr std::size_t kLargest = 2048;  // larger pieces come from the system's allocator
  static constexpr std::size_t kSizeClasses = kLargest / kGrain + 1;
  static constexpr std::size_t kSlab = 2 << 20;  // aligned to its own size, so that the system can use a huge page

  struct Free {
    Free* next;
  };
  /// The header of a slab.
  struct Slab {
    std::size_t used_bytes = 0;
    bool closed = false;
    std::array<Free*, kSizeClasses> free{};
  };
  static char* start_of(void* piece);
  static Slab* slab_of(void* piece);
  void add_slab();
  void close(std::span<Slab* const> slabs);

  std::vector<Slab*> slabs_;
  std::vector<Slab*> empty_;                                // closed, and ready to be unmapped
  std::array<std::vector<Slab*>, kSizeClasses> with_free_;  // the open slabs that have a free piece of each size
  // The part of the newest slab that was never used.
  char* at_ = nullptr;
  std::size_t left_ = 0;
  std::size_t open_bytes_ = 0;
  std::size_t open_used_bytes_ = 0;
  std::size_t large_bytes_ = 0;
  bool abandoned_ = false;
};

}  // namespace etcdpp::mvcc
