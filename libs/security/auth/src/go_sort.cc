#include "go_sort.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <numeric>
#include <utility>

namespace etcdpp::auth {

namespace {

/// Every choice in this class shows in the order of equal keys, so none is free.
class GoSort {
 public:
  explicit GoSort(std::span<const std::string_view> keys) : keys_(keys), order_(keys.size()) {
    std::iota(order_.begin(), order_.end(), std::size_t{0});
  }

  std::vector<std::size_t> run() && {
    sort({0, order_.size()}, static_cast<int>(std::bit_width(order_.size())));
    return std::move(order_);
  }

 private:
  static constexpr std::size_t kLongestForInsertion = 12;
  /// From this length on, the pivot is a median of nine, and a few misplaced elements are moved one by one.
  static constexpr std::size_t kLong = 50;
  static constexpr int kMaxMisplaced = 5;
  static constexpr int kInversionsIfDescending = 12;

  struct Part {
    std::size_t begin;
    std::size_t end;
    std::size_t size() const { return end - begin; }
  };
  struct Pivot {
    std::size_t at;
    /// How many pairs of the samples were in the wrong order.
    int inversions;
  };
  struct Split {
    std::size_t at;
    bool moved;
  };

  bool less(std::size_t a, std::size_t b) const { return keys_[order_[a]] < keys_[order_[b]]; }
  void exchange(std::size_t a, std::size_t b) { std::swap(order_[a], order_[b]); }

  void sort(Part part, int bad_splits_left) {
    bool balanced = true;
    bool moved = false;
    while (part.size() > kLongestForInsertion) {
      if (bad_splits_left == 0) return heap_sort(part);
      if (!balanced) {
        scatter(part);
        --bad_splits_left;
      }
      Pivot pivot = choose_pivot(part);
      if (pivot.inversions == kInversionsIfDescending) {
        std::ranges::reverse(std::span(order_).subspan(part.begin, part.size()));
        pivot = {part.begin + part.end - 1 - pivot.at, 0};
      }
      if (balanced && !moved && pivot.inversions == 0 && finish_if_nearly_sorted(part)) return;

      const bool pivot_is_smallest = part.begin > 0 && !less(part.begin - 1, pivot.at);
      exchange(part.begin, pivot.at);
      if (pivot_is_smallest) {
        part.begin = split(part, [&](std::size_t i) { return !less(part.begin, i); }).at;
        continue;
      }
      const Split made = split(part, [&](std::size_t i) { return less(i, part.begin); });
      const std::size_t middle = made.at - 1;
      exchange(part.begin, middle);
      moved = made.moved;
      // The pivot counts as part of the right side.
      const std::size_t left = middle - part.begin;
      const std::size_t right = part.end - middle;
      balanced = std::min(left, right) >= part.size() / 8;
      Part shorter{part.begin, middle};
      Part longer{middle + 1, part.end};
      if (left >= right) std::swap(shorter, longer);
      sort(shorter, bad_splits_left);
      part = longer;
    }
    for (std::size_t i = part.begin + 1; i < part.end; ++i) sink(i, part.begin);
  }

  /// Moves the element at `i` to the left until it is in order, but not beyond `lowest`.
  void sink(std::size_t i, std::size_t lowest) {
    for (; i > lowest && less(i, i - 1); --i) exchange(i, i - 1);
  }

  /// Hoare's partition of what follows the pivot, which is the first element. The result is where the right side
  /// begins.
  template <typename GoesLeft>
  Split split(Part part, const GoesLeft& goes_left) {
    std::size_t low = part.begin + 1;
    std::size_t high = part.end;
    for (bool moved = false;; moved = true) {
      while (low < high && goes_left(low)) ++low;
      while (low < high && !goes_left(high - 1)) --high;
      if (low == high) return {low, moved};
      exchange(low++, --high);
    }
  }

  Pivot choose_pivot(Part part) const {
    int inversions = 0;
    const auto median = [&](std::size_t a, std::size_t b, std::size_t c) {
      const auto arrange = [&](std::size_t& first, std::size_t& second) {
        if (!less(second, first)) return;
        std::swap(first, second);
        ++inversions;
      };
      arrange(a, b);
      arrange(b, c);
      arrange(a, b);
      return b;
    };
    std::size_t samples[3];
    for (std::size_t i = 0; i < 3; ++i) {
      const std::size_t at = part.begin + part.size() / 4 * (i + 1);
      samples[i] = part.size() < kLong ? at : median(at - 1, at, at + 1);
    }
    const std::size_t at = median(samples[0], samples[1], samples[2]);
    return {at, inversions};
  }

  /// Returns false if too many elements are misplaced. Some of them may have been moved by then.
  bool finish_if_nearly_sorted(Part part) {
    std::size_t i = part.begin + 1;
    for (int step = 0; step < kMaxMisplaced; ++step) {
      while (i < part.end && !less(i, i - 1)) ++i;
      if (i == part.end) return true;
      if (part.size() < kLong) return false;
      exchange(i, i - 1);
      sink(i - 1, part.begin);
      for (std::size_t j = i + 1; j < part.end && less(j, j - 1); ++j) exchange(j, j - 1);
    }
    return false;
  }

  /// Exchanges the three elements in the middle with others, which a xorshift generator picks.
  void scatter(Part part) {
    std::uint64_t random = part.size();
    const std::uint64_t mask = (std::uint64_t{1} << std::bit_width(part.size())) - 1;
    for (std::size_t i = 0; i < 3; ++i) {
      random ^= random << 13;
      random ^= random >> 7;
      random ^= random << 17;
      exchange(part.begin + part.size() / 4 * 2 - 1 + i, part.begin + (random & mask) % part.size());
    }
  }

  void heap_sort(Part part) {
    const auto sift_down = [&](std::size_t node, std::size_t size) {
      for (std::size_t child = 2 * node + 1; child < size; node = child, child = 2 * node + 1) {
        if (child + 1 < size && less(part.begin + child, part.begin + child + 1)) ++child;
        if (!less(part.begin + node, part.begin + child)) return;
        exchange(part.begin + node, part.begin + child);
      }
    };
    for (std::size_t node = part.size() / 2; node-- > 0;) sift_down(node, part.size());
    for (std::size_t size = part.size(); size-- > 1;) {
      exchange(part.begin, part.begin + size);
      sift_down(0, size);
    }
  }

  std::span<const std::string_view> keys_;
  std::vector<std::size_t> order_;
};

}  // namespace

std::vector<std::size_t> order_of_go_sort(std::span<const std::string_view> keys) {
  return GoSort(keys).run();
}

}  // namespace etcdpp::auth
