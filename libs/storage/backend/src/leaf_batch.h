#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include <etcdpp/backend/page_reader.h>

#include "page_view.h"

namespace etcdpp::backend {

/// A leaf, and the range of keys that the branches above it allow.
struct LeafPlace {
  std::uint64_t number = 0;
  base::BytesView from;
  base::BytesView below;
};

/// The value of a row, and the number of overflow pages that it owns.
struct LeafValue {
  base::BytesView bytes;
  std::uint64_t overflow_pages = 0;
};

/// Reads some leaves of a named tree, and checks their pages and the checksums of their rows. That is most of the work
/// of a verification, and several batches can do it in parallel.
///
/// A batch reports no errors. It ends before the first leaf that is damaged, cannot be read, or has too many bytes in
/// overflow pages. The verification then reads that leaf by itself. Threads: one at a time.
class PageReader::LeafBatch {
 public:
  void load(PageReader& reader, base::BytesView tree, std::span<const LeafPlace> places, const RowCheck& check_row);

  /// The number of leaves, from the first on, that have passed the checks.
  std::size_t size() const { return leaves_.size(); }
  /// These are valid until the next load().
  const PageView& page(std::size_t leaf) const { return leaves_[leaf].page; }
  std::span<const LeafValue> values(std::size_t leaf) const {
    return std::span(values_).subspan(leaves_[leaf].first_value, page(leaf).count());
  }

 private:
  struct Leaf {
    PageView page;
    std::size_t first_value = 0;
  };

  /// Returns how many of the leaves could be read.
  std::size_t read_pages(PageReader& reader, std::span<const LeafPlace> places);
  bool add_value(PageReader& reader, const PageView& page, std::size_t row);

  base::Bytes pages_;
  std::deque<base::Bytes> overflows_;
  std::uint64_t overflow_bytes_ = 0;
  std::vector<Leaf> leaves_;
  std::vector<LeafValue> values_;
};

}  // namespace etcdpp::backend
