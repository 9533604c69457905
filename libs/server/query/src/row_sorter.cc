#include <etcdpp/query/row_sorter.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <tuple>

#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::server {

namespace {

/// This many rows are sorted without a pause.
constexpr std::size_t kSortedAtOnce = 2'048;
constexpr std::uint64_t kEqual = std::uint64_t{1} << 62;

bool earlier(const ChosenRow& a, const ChosenRow& b) { return std::tie(a.order, a.ordinal) < std::tie(b.order, b.ordinal); }

std::size_t common_bytes(base::BytesView a, base::BytesView b) {
  const std::size_t size = std::min(a.size(), b.size());
  std::size_t i = 0;
  for (; i + 8 <= size; i += 8) {
    std::uint64_t x = 0, y = 0;
    std::memcpy(&x, a.data() + i, 8);
    std::memcpy(&y, b.data() + i, 8);
    if (x != y) break;
  }
  while (i < size && a[i] == b[i]) ++i;
  return i;
}

std::uint64_t first_bytes(base::BytesView value) {
  std::uint64_t out = 0;
  for (std::size_t i = 0; i < 8; ++i) out = out << 8 | (i < value.size() ? static_cast<unsigned char>(value[i]) : 0);
  return out;
}

/// The position of `value` relative to `pivot`, as a number that grows with the value. It has two bits for the side, 31
/// bits for the number of common bytes (a value that differs later is nearer to the pivot), and 31 bits for the
/// following bytes.
std::uint64_t place_beside(base::BytesView value, base::BytesView pivot) {
  const std::size_t common = common_bytes(value, pivot);
  if (common == value.size() && common == pivot.size()) return kEqual;
  const bool below = common == value.size() || (common < pivot.size() && static_cast<unsigned char>(value[common]) < static_cast<unsigned char>(pivot[common]));
  constexpr std::uint64_t kMostCommon = (std::uint64_t{1} << 31) - 1;
  const std::uint64_t near = std::min<std::uint64_t>(common, kMostCommon);
  const std::uint64_t goes_on = first_bytes(value.substr(common)) >> 33;
  return below ? near << 31 | goes_on : kEqual << 1 | (kMostCommon - near) << 31 | goes_on;
}

}  // namespace

base::Result<base::BytesView> value_of(const mvcc::RangeReader& reader, mvcc::Revision modified) {
  ETCDPP_ASSIGN(const base::BytesView row, reader.row(modified));
  ETCDPP_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(row));
  return kv.value;
}

std::uint64_t RowSorter::order_of(base::BytesView value, bool descending) { return descending ? ~first_bytes(value) : first_bytes(value); }

void RowSorter::begin(const ChosenRows& rows) {
  tasks_.clear();
  if (by_value_) tasks_.push_back({.what = What::kSplit, .end = rows.size()});
  tasks_.push_back({.what = What::kSort, .end = rows.size()});
}

base::Result<bool> RowSorter::step(const mvcc::RangeReader& reader, ChosenRows& rows, std::size_t budget) {
  while (!tasks_.empty() && budget > 0) {
    const Task task = tasks_.back();
    tasks_.pop_back();
    std::size_t spent = task.end - task.begin;
    switch (task.what) {
      case What::kSort: spent = sort(rows, task); break;
      case What::kSplit: spent = split(rows, task); break;
      case What::kCompare: {
        ETCDPP_ASSIGN(spent, compare(reader, rows, task, budget));
        break;
      }
      case What::kRestore:
        for (std::size_t i = task.begin; i < task.end; ++i) rows[i].order = task.order;
        break;
    }
    budget -= std::min(budget, std::max<std::size_t>(spent / 8, 1));
  }
  return tasks_.empty();
}

std::size_t RowSorter::draw(std::size_t begin, std::size_t end) {
  drawn_ ^= drawn_ << 13;
  drawn_ ^= drawn_ >> 7;
  drawn_ ^= drawn_ << 17;
  return begin + drawn_ % (end - begin);
}

std::size_t RowSorter::sort(ChosenRows& rows, const Task& task) {
  const std::size_t size = task.end - task.begin;
  const auto at = [&](std::size_t i) { return rows.begin() + static_cast<std::ptrdiff_t>(i); };
  if (size <= kSortedAtOnce) {
    std::sort(at(task.begin), at(task.end), earlier);
    return size * 4;
  }
  ChosenRow drawn[3];
  for (ChosenRow& row : drawn) row = rows[draw(task.begin, task.end)];
  std::ranges::sort(drawn, earlier);
  const auto middle = std::partition(at(task.begin), at(task.end), [&](const ChosenRow& row) { return earlier(row, drawn[1]); });
  const auto cut = static_cast<std::size_t>(middle - rows.begin());
  // The chosen row is not smaller than itself, so the upper part is never empty. The lower part may be empty.
  tasks_.push_back({.what = What::kSort, .begin = cut, .end = task.end});
  if (cut > task.begin) tasks_.push_back({.what = What::kSort, .begin = task.begin, .end = cut});
  return size;
}

std::size_t RowSorter::split(const ChosenRows& rows, Task task) {
  const std::uint64_t same = descending_ ? ~kEqual : kEqual;
  std::size_t i = task.begin;
  while (i < task.end) {
    const std::uint64_t order = rows[i].order;
    std::size_t end = i + 1;
    while (end < task.end && rows[end].order == order) ++end;
    if (end - i > 1 && !(task.compared && order == same)) {
      const std::size_t looked_at = end - task.begin;
      if (end < task.end) tasks_.push_back({.what = What::kSplit, .compared = task.compared, .begin = end, .end = task.end});
      if (!task.compared) tasks_.push_back({.what = What::kRestore, .begin = i, .end = end, .order = order});
      tasks_.push_back({.what = What::kCompare, .begin = i, .end = end, .next = i});
      return looked_at;
    }
    i = end;
  }
  return task.end - task.begin;
}

base::Result<std::size_t> RowSorter::compare(const mvcc::RangeReader& reader, ChosenRows& rows, Task task, std::size_t budget) {
  if (task.next == task.begin) {
    ETCDPP_ASSIGN(const base::BytesView pivot, value_of(reader, rows[draw(task.begin, task.end)].modified));
    pivot_.assign(pivot);
    reader.transaction().forget_joined();
  }
  const std::size_t end = task.next + std::min(budget, task.end - task.next);
  const std::size_t compared = end - task.next;
  for (; task.next < end; ++task.next) {
    ETCDPP_ASSIGN(const base::BytesView value, value_of(reader, rows[task.next].modified));
    const std::uint64_t place = place_beside(value, pivot_);
    rows[task.next].order = descending_ ? ~place : place;
    reader.transaction().forget_joined();
  }
  if (task.next < task.end) {
    tasks_.push_back(task);
  } else {
    tasks_.push_back({.what = What::kSplit, .compared = true, .begin = task.begin, .end = task.end});
    tasks_.push_back({.what = What::kSort, .begin = task.begin, .end = task.end});
  }
  return compared * 8;
}

}  // namespace etcdpp::server
