#include "leaf_batch.h"

#include <algorithm>
#include <utility>

namespace etcdpp::backend {

namespace {
constexpr std::uint64_t kMaxOverflowBytes = 4U << 20;
}  // namespace

void PageReader::LeafBatch::load(PageReader& reader, base::BytesView tree, std::span<const LeafPlace> places,
                                 const RowCheck& check_row) {
  leaves_.clear();
  values_.clear();
  overflows_.clear();
  overflow_bytes_ = 0;
  const std::size_t readable = read_pages(reader, places);
  for (std::size_t i = 0; i < readable; ++i) {
    PageView page(places[i].number, base::BytesView(pages_).substr(i * reader.page_size_, reader.page_size_));
    if (page.check() != nullptr || page.is_branch()) return;
    const std::size_t first_value = values_.size();
    for (std::size_t row = 0; row < page.count(); ++row) {
      if (!add_value(reader, page, row)) return;
      if (check_row && !check_row(tree, page.key(row), values_.back().bytes)) return;
    }
    leaves_.push_back({page, first_value});
  }
}

std::size_t PageReader::LeafBatch::read_pages(PageReader& reader, std::span<const LeafPlace> places) {
  const std::size_t page_size = reader.page_size_;
  pages_.resize(std::max(pages_.size(), places.size() * page_size));
  for (std::size_t done = 0; done < places.size();) {
    const std::uint64_t first = places[done].number;
    std::size_t adjacent = 1;
    while (done + adjacent < places.size() && places[done + adjacent].number == first + adjacent) ++adjacent;
    const auto got = reader.file_->read_at(first * page_size, &pages_[done * page_size], adjacent * page_size);
    if (!got || *got != adjacent * page_size) return done;
    done += adjacent;
  }
  return places.size();
}

bool PageReader::LeafBatch::add_value(PageReader& reader, const PageView& page, std::size_t row) {
  LeafValue& value = values_.emplace_back(page.value(row));
  if ((page.node_flags(row) & kBigData) == 0) return true;
  overflow_bytes_ += page.value_size(row);
  if (overflow_bytes_ > kMaxOverflowBytes) return false;
  auto bytes = reader.read_overflow(base::get_le64(value.bytes.data()), page.value_size(row), value.overflow_pages);
  if (!bytes) return false;
  value.bytes = overflows_.emplace_back(*std::move(bytes));
  return true;
}

}  // namespace etcdpp::backend
