#include "interval_tree.h"

namespace etcdpp::auth {

namespace {

/// The order of the sides of intervals.
bool before(std::string_view a, std::string_view b) {
  return !a.empty() && (b.empty() || a < b);
}

std::string_view explicit_end(std::string_view range_end) {
  return range_end == std::string_view("\0", 1) ? std::string_view() : range_end;
}

enum class Place : std::uint8_t { kBelow, kOverlapping, kAbove };

/// Where [begin, end) lies in relation to the other interval. If one of them is reversed, this is not symmetric.
Place place_of(std::string_view begin, std::string_view end, std::string_view other_begin, std::string_view other_end) {
  if (before(begin, other_begin) && !before(other_begin, end)) return Place::kBelow;
  return before(begin, other_end) ? Place::kOverlapping : Place::kAbove;
}

}  // namespace

Interval Interval::of(std::string_view key, std::string_view range_end) {
  if (range_end.empty()) return {std::string(key), std::string(key) + '\0'};
  return {std::string(key), std::string(explicit_end(range_end))};
}

/// The range that is asked for, and the unbroken run of intervals that overlap it.
struct IntervalTree::Coverage {
  std::string_view begin;
  std::string_view end;
  const Interval* first = nullptr;
  std::string_view reached{};

  bool extend(const Interval& next) {
    if (first != nullptr && before(reached, next.begin)) return false;
    if (first == nullptr || before(reached, next.end)) reached = next.end;
    if (first == nullptr) first = &next;
    return true;
  }
  bool is_complete() const { return first != nullptr && !before(begin, first->begin) && !before(reached, end); }
};

IntervalTree::IntervalTree(std::span<const Interval* const> intervals) {
  nodes_.reserve(intervals.size() + 1);
  nodes_.emplace_back();
  for (const Interval* interval : intervals) insert(*interval);
  if (root_ != kNone) compute_reach(root_);
}

void IntervalTree::insert(const Interval& interval) {
  Index parent = kNone;
  Index* link = &root_;
  while (*link != kNone) {
    parent = *link;
    const Interval& there = *nodes_[parent].interval;
    const bool left =
        interval.begin == there.begin ? before(interval.end, there.end) : before(interval.begin, there.begin);
    link = &nodes_[parent].children[left ? 0 : 1];
  }
  const auto node = static_cast<Index>(nodes_.size());
  *link = node;
  nodes_.push_back({.interval = &interval, .parent = parent, .red = true});
  rebalance(node);
}

void IntervalTree::rebalance(Index node) {
  while (nodes_[nodes_[node].parent].red) {
    Index parent = nodes_[node].parent;
    const Index grandparent = nodes_[parent].parent;
    const Index uncle = nodes_[grandparent].children[is_right_child(parent) ? 0 : 1];
    nodes_[grandparent].red = true;
    if (nodes_[uncle].red) {
      nodes_[parent].red = nodes_[uncle].red = false;
      node = grandparent;
      continue;
    }
    if (is_right_child(node) != is_right_child(parent)) {
      lift(node);
      parent = node;
    }
    nodes_[parent].red = false;
    lift(parent);
    break;
  }
  nodes_[root_].red = false;
}

void IntervalTree::lift(Index node) {
  const Index parent = nodes_[node].parent;
  const Index grandparent = nodes_[parent].parent;
  const std::size_t side = is_right_child(node) ? 1 : 0;
  const Index inner = nodes_[node].children[1 - side];
  (grandparent == kNone ? root_ : nodes_[grandparent].children[is_right_child(parent) ? 1 : 0]) = node;
  nodes_[node].parent = grandparent;
  nodes_[node].children[1 - side] = parent;
  nodes_[parent].parent = node;
  nodes_[parent].children[side] = inner;
  if (inner != kNone) nodes_[inner].parent = parent;
}

void IntervalTree::compute_reach(Index node) {
  const std::string* reach = &nodes_[node].interval->end;
  for (const Index child : nodes_[node].children) {
    if (child == kNone) continue;
    compute_reach(child);
    if (before(*reach, *nodes_[child].reach)) reach = nodes_[child].reach;
  }
  nodes_[node].reach = reach;
}

bool IntervalTree::covers(std::string_view key, std::string_view range_end) const {
  if (range_end.empty()) return covers_key(key);
  Coverage coverage{.begin = key, .end = explicit_end(range_end)};
  return collect(root_, coverage) && coverage.is_complete();
}

bool IntervalTree::covers_key(std::string_view key) const {
  for (Index at = root_; at != kNone;) {
    const Node& node = nodes_[at];
    if (!before(key, node.interval->begin) && before(key, node.interval->end)) return true;
    const Index left = node.children[0];
    at = left != kNone && before(key, *nodes_[left].reach) ? left : node.children[1];
  }
  return false;
}

bool IntervalTree::collect(Index node, Coverage& coverage) const {
  if (node == kNone) return true;
  const Interval& interval = *nodes_[node].interval;
  const auto [left, right] = nodes_[node].children;
  const Place place = place_of(coverage.begin, coverage.end, interval.begin, interval.end);
  if (place == Place::kBelow) return collect(left, coverage);
  if (place == Place::kOverlapping)
    return collect(left, coverage) && coverage.extend(interval) && collect(right, coverage);
  if (place_of(interval.begin, *nodes_[node].reach, coverage.begin, coverage.end) != Place::kOverlapping) return true;
  return collect(left, coverage) && collect(right, coverage);
}

}  // namespace etcdpp::auth
