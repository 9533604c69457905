#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>

#include <etcdpp/base/bytes.h>

#include "page.h"

namespace etcdpp::backend {

/// A branch or leaf page of an LMDB file, with access to its nodes that never leaves the page. It does not own the
/// bytes, which come from a file or from the memory map.
///
/// The format is that of LMDB 0.9 with 64 bits. A page begins with number (8 bytes), pad (2), flags (2), lower (2) and
/// upper (2). After this header there is an array with the offsets of the nodes, which ends at `lower`. The nodes are
/// between `upper` and the end of the page, without gaps. A node consists of low (2), high (2), flags (2), key size
/// (2), key and data. In a leaf, low and high are the size of the data. In a branch, low, high and flags are the page
/// number of the child.
class PageView {
 public:
  PageView() = default;
  PageView(std::uint64_t number, base::BytesView bytes) : number_(number), bytes_(bytes) {}

  /// Describes what is wrong with the page, or returns null. Call it before any other function.
  const char* check();
  /// Checks only the header and the number of offsets. It is enough for a page that was checked a moment ago.
  const char* check_bounds();
  /// Checks one node. The header and the number of offsets must be known to be right. After this check, the node can be
  /// used.
  const char* check_node(std::size_t i) const;

  std::uint64_t number() const { return number_; }
  base::BytesView bytes() const { return bytes_; }
  bool is_branch() const { return load<std::uint16_t>(10) == kBranchPage; }
  std::size_t count() const { return count_; }
  base::BytesView key(std::size_t i) const {
    const std::size_t at = node(i);
    return bytes_.substr(at + kNodeHead, load<std::uint16_t>(at + 6));
  }
  std::uint64_t child(std::size_t i) const {
    const std::size_t at = node(i);
    return load<std::uint16_t>(at) | std::uint64_t{load<std::uint16_t>(at + 2)} << 16 | std::uint64_t{load<std::uint16_t>(at + 4)} << 32;
  }
  std::uint16_t node_flags(std::size_t i) const { return load<std::uint16_t>(node(i) + 4); }
  std::uint64_t value_size(std::size_t i) const { return data_size(node(i)); }
  /// The value in the page. If the value is on overflow pages, this is the number of the first of them.
  base::BytesView value(std::size_t i) const {
    const std::size_t at = node(i);
    const std::size_t size = (node_flags(i) & kBigData) ? 8 : data_size(at);
    return bytes_.substr(at + kNodeHead + load<std::uint16_t>(at + 6), size);
  }
  /// The first node with key ≥ `wanted`. In a branch, the child that may contain it.
  std::size_t lower_bound(base::BytesView wanted) const;
  /// For a leaf.
  bool keys_ascend() const;
  /// The size of a row in a leaf, without its offset.
  static std::size_t node_size(std::size_t key_size, std::size_t value_size) { return (kNodeHead + key_size + value_size + 1) / 2 * 2; }

 private:
  template <typename T>
  T load(std::size_t at) const {
    T v;
    std::memcpy(&v, bytes_.data() + at, sizeof v);
    return v;
  }
  std::size_t node(std::size_t i) const { return load<std::uint16_t>(kPageHead + 2 * i); }
  std::size_t node_size(std::size_t at) const {
    const std::size_t head = kNodeHead + load<std::uint16_t>(at + 6);
    if (is_branch()) return head;
    return head + ((load<std::uint16_t>(at + 4) & kBigData) ? 8 : data_size(at));
  }
  std::uint64_t data_size(std::size_t at) const {
    return load<std::uint16_t>(at) | std::uint64_t{load<std::uint16_t>(at + 2)} << 16;
  }

  std::uint64_t number_ = kNoPage;
  base::BytesView bytes_;
  std::size_t count_ = 0;
};

inline const char* PageView::check_bounds() {
  const auto flags = load<std::uint16_t>(10);
  if (load<std::uint64_t>(0) != number_) return "has the number of another page";
  if (flags != kBranchPage && flags != kLeafPage) return "is neither branch nor leaf";
  const std::size_t lower = load<std::uint16_t>(12);
  const std::size_t upper = load<std::uint16_t>(14);
  if (lower < kPageHead || lower % 2 != 0 || lower > upper || upper > bytes_.size()) return "has wrong bounds";
  count_ = (lower - kPageHead) / 2;
  return count_ == 0 ? "is empty" : nullptr;
}

inline const char* PageView::check_node(std::size_t i) const {
  const std::size_t at = node(i);
  const std::size_t upper = load<std::uint16_t>(14);
  if (at < upper || at % 2 != 0 || at + kNodeHead > bytes_.size()) return "has a node outside of its bounds";
  if (at + kNodeHead + load<std::uint16_t>(at + 6) > bytes_.size()) return "has a key outside of its bounds";
  if (!is_branch() && at + node_size(at) > bytes_.size()) return "has a value outside of its bounds";
  return nullptr;
}

/// These functions read the record of a tree, which has kTreeRecordSize bytes: its depth, the number of its rows, and
/// its root page (kNoPage if it is empty).
inline std::uint16_t tree_depth(const char* record) {
  std::uint16_t depth;
  std::memcpy(&depth, record + 6, sizeof depth);
  return depth;
}
inline std::uint64_t tree_entries(const char* record) { return base::get_le64(record + 32); }
inline std::uint64_t tree_root(const char* record) { return base::get_le64(record + kTreeRootAt); }

/// The number of overflow pages for a value of this size.
inline std::uint64_t overflow_pages(std::uint64_t value_size, std::uint64_t page_size) { return (kPageHead - 1 + value_size) / page_size + 1; }
/// The number of overflow pages that a value owns. `head` contains the first kPageHead bytes of the first one. It may be
/// more than the value needs: a value that the same transaction overwrites by a shorter one keeps its pages
/// (mdb_cursor_put), and LMDB shortens rows of the free list in this way (mdb_freelist_save).
std::uint64_t owned_pages(const char* head);
/// Describes what is wrong with the first overflow page of a value that needs so many pages, or returns null.
const char* check_overflow_head(const char* head, std::uint64_t number, std::uint64_t needed);

/// Describes what is wrong with a row of the free list, or returns null. The row contains a count, and then that many
/// page numbers, the highest first. `may_be_free` is called with each of them in this order. The row may be longer: one
/// that LMDB has reserved and then not needed keeps its size, with the count 0 (mdb_freelist_save).
const char* check_free_list(base::BytesView list, const std::function<bool(std::uint64_t page)>& may_be_free);

}  // namespace etcdpp::backend
