#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::auth {

/// The keys [begin, end). At either side, the empty string is larger than every key. An interval may be empty or
/// reversed: requests may have such ranges, and old releases of etcd granted them.
struct Interval {
  std::string begin;
  std::string end;

  /// From the fields of a permission or a request.
  static Interval of(std::string_view key, std::string_view range_end);
};

/// Tells whether intervals cover a key or a range, exactly as etcd does.
///
/// For a forward range, the answer is that of the union of the intervals. For a reversed one, etcd's answer depends on
/// which nodes its search reaches, and so on the shape of its tree. A transaction may read such a range and also write.
/// So this is the same tree: red-black as in Cormen's "Introduction to Algorithms", chapters 13 and 14, filled in the
/// same order, and searched with the same pruning. tests/interop/authcompat compares it with etcd's.
///
/// It never changes. Ownership: the intervals must outlive it.
class IntervalTree {
 public:
  explicit IntervalTree(std::span<const Interval* const> intervals);

  /// The arguments are the fields of a request.
  bool covers(std::string_view key, std::string_view range_end) const;

 private:
  using Index = std::uint32_t;
  /// Node 0 stands for "no node", and is black.
  static constexpr Index kNone = 0;
  struct Node {
    const Interval* interval = nullptr;
    /// The largest end in the subtree.
    const std::string* reach = nullptr;
    std::array<Index, 2> children{};  // left, right
    Index parent = kNone;
    bool red = false;
  };
  struct Coverage;

  void insert(const Interval& interval);
  void rebalance(Index node);
  /// Makes the node the parent of its parent.
  void lift(Index node);
  bool is_right_child(Index node) const { return nodes_[nodes_[node].parent].children[1] == node; }
  void compute_reach(Index node);

  bool covers_key(std::string_view key) const;
  /// Returns false as soon as there is a gap.
  bool collect(Index node, Coverage& coverage) const;

  std::vector<Node> nodes_;
  Index root_ = kNone;
};

}  // namespace etcdpp::auth
