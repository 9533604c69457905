#include "index_memory.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <new>
#include <utility>

#include <etcdpp/base/assert.h>

namespace etcdpp::mvcc {

// With AddressSanitizer, each piece is an allocation of its own, so that a use after its release is found.
#if defined(__SANITIZE_ADDRESS__)
constexpr bool kSlabs = false;
#else
constexpr bool kSlabs = true;
#endif

IndexMemory::~IndexMemory() {
  for (Slab* slab : slabs_) ::munmap(start_of(slab), kSlab);
}

char* IndexMemory::start_of(void* piece) { return static_cast<char*>(piece) - reinterpret_cast<std::uintptr_t>(piece) % kSlab; }

// Headers at the same offset of every slab would compete for one set of the processor's cache.
IndexMemory::Slab* IndexMemory::slab_of(void* piece) {
  constexpr std::size_t kCacheLine = 64, kOffsets = 61;
  return reinterpret_cast<Slab*>(start_of(piece) + reinterpret_cast<std::uintptr_t>(piece) / kSlab % kOffsets * kCacheLine);
}

// Searches access the slabs in random order, and with small pages most of an access is the lookup in the page table. A
// slab therefore has the size of a huge page. It comes directly from the system, because a general allocator would not
// release the memory around it.
void IndexMemory::add_slab() {
  void* mapped = ::mmap(nullptr, 2 * kSlab, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  ETCDPP_ASSERT(mapped != MAP_FAILED, "out of memory for the key index");
  auto* begin = static_cast<char*>(mapped);
  const std::size_t before = (kSlab - reinterpret_cast<std::uintptr_t>(begin) % kSlab) % kSlab;
  if (before > 0) ::munmap(begin, before);
  ::munmap(begin + before + kSlab, kSlab - before);
  begin += before;
  // A small index would use little of a huge page.
  ::madvise(begin, kSlab, slabs_.empty() ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
  slabs_.push_back(new (slab_of(begin)) Slab);
  at_ = reinterpret_cast<char*>(slabs_.back() + 1);
  left_ = static_cast<std::size_t>(begin + kSlab - at_);
  open_bytes_ += kSlab;
}

void* IndexMemory::allocate(std::size_t bytes) {
  if (!kSlabs || bytes > kLargest) {
    large_bytes_ += bytes;
    return ::operator new(bytes);
  }
  const std::size_t size_class = (bytes + kGrain - 1) / kGrain, rounded = size_class * kGrain;
  open_used_bytes_ += rounded;
  if (std::vector<Slab*>& candidates = with_free_[size_class]; !candidates.empty()) {
    Slab& slab = *candidates.back();
    Free* piece = slab.free[size_class];
    slab.free[size_class] = piece->next;
    if (piece->next == nullptr) candidates.pop_back();
    slab.used_bytes += rounded;
    return piece;
  }
  if (rounded > left_) add_slab();
  slabs_.back()->used_bytes += rounded;
  left_ -= rounded;
  return std::exchange(at_, at_ + rounded);
}

void IndexMemory::release(void* piece, std::size_t bytes) {
  if (!kSlabs || bytes > kLargest) {
    large_bytes_ -= bytes;
    ::operator delete(piece);
    return;
  }
  if (abandoned_) return;
  const std::size_t size_class = (bytes + kGrain - 1) / kGrain, rounded = size_class * kGrain;
  Slab& slab = *slab_of(piece);
  slab.used_bytes -= rounded;
  if (slab.closed) {
    if (slab.used_bytes == 0) empty_.push_back(&slab);
    return;
  }
  open_used_bytes_ -= rounded;
  if (slab.free[size_class] == nullptr) with_free_[size_class].push_back(&slab);
  slab.free[size_class] = new (piece) Free{slab.free[size_class]};
}

bool IndexMemory::close_sparse_slabs() {
  constexpr std::size_t kSlack = 3 * kSlab, kDense = kSlab / 8 * 7;
  if (open_bytes_ <= open_used_bytes_ + open_used_bytes_ / 3 + kSlack) return false;
  // The newest slab is still being filled.
  std::vector<Slab*> sparse(slabs_.begin(), slabs_.end() - 1);
  std::erase_if(sparse, [](const Slab* slab) { return slab->closed || slab->used_bytes >= kDense; });
  std::ranges::stable_sort(sparse, {}, &Slab::used_bytes);
  // A moved piece takes its memory twice until its old slab is empty, so one pass moves only a part of the index.
  std::size_t count = 0, moving_bytes = 0;
  while (count < sparse.size() && moving_bytes < open_bytes_ / 8) moving_bytes += sparse[count++]->used_bytes;
  close({sparse.data(), count});
  return moving_bytes != 0;
}

void IndexMemory::close(std::span<Slab* const> slabs) {
  for (Slab* slab : slabs) {
    if (std::exchange(slab->closed, true)) continue;
    open_bytes_ -= kSlab;
    open_used_bytes_ -= slab->used_bytes;
    if (slab->used_bytes == 0) empty_.push_back(slab);
    if (slab == slabs_.back()) left_ = 0;
  }
  for (std::vector<Slab*>& candidates : with_free_) std::erase_if(candidates, [](const Slab* slab) { return slab->closed; });
}

bool IndexMemory::must_move(void* piece, std::size_t bytes) { return kSlabs && bytes <= kLargest && slab_of(piece)->closed; }

bool IndexMemory::unmap_empty_slab() {
  if (empty_.empty()) return false;
  std::erase(slabs_, empty_.back());
  ::munmap(start_of(empty_.back()), kSlab);
  empty_.pop_back();
  return true;
}

bool IndexMemory::abandon_slabs() {
  abandoned_ = true;
  return large_bytes_ != 0;
}

}  // namespace etcdpp::mvcc
