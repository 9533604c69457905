#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include <etcdpp/auth/state.h>

#include "interval_tree.h"

namespace etcdpp::auth {

/// A role, and the interval of each of its permissions.
struct RoleRanges {
  explicit RoleRanges(authpb::Role role);

  authpb::Role row;
  std::vector<Interval> intervals;
};

/// What a list of roles permits. It never changes.
class Rights {
 public:
  /// The order of the roles is that of the user's row, and shapes the trees.
  Rights(bool root, std::vector<std::shared_ptr<const RoleRanges>> roles);

  bool is_root() const { return root_; }
  bool permit(Access access, std::string_view key, std::string_view range_end) const {
    return root_ || (access == Access::kRead ? readable_ : writable_).covers(key, range_end);
  }

 private:
  bool root_;
  std::vector<std::shared_ptr<const RoleRanges>> roles_;  // the trees point into them
  IntervalTree readable_;
  IntervalTree writable_;
};

}  // namespace etcdpp::auth
