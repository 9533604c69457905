#include "rights.h"

#include <utility>

namespace etcdpp::auth {

namespace {

/// A permission of an unknown type is stored, and permits nothing.
IntervalTree tree_of(const std::vector<std::shared_ptr<const RoleRanges>>& roles, authpb::Permission::Type wanted) {
  std::vector<const Interval*> intervals;
  for (const auto& role : roles) {
    for (int i = 0; i < role->row.keypermission_size(); ++i) {
      const authpb::Permission::Type type = role->row.keypermission(i).permtype();
      if (type == wanted || type == authpb::Permission::READWRITE)
        intervals.push_back(&role->intervals[static_cast<std::size_t>(i)]);
    }
  }
  return IntervalTree(intervals);
}

}  // namespace

RoleRanges::RoleRanges(authpb::Role role) : row(std::move(role)) {
  intervals.reserve(static_cast<std::size_t>(row.keypermission_size()));
  for (const authpb::Permission& permission : row.keypermission())
    intervals.push_back(Interval::of(permission.key(), permission.range_end()));
}

Rights::Rights(bool root, std::vector<std::shared_ptr<const RoleRanges>> roles)
    : root_(root),
      roles_(std::move(roles)),
      readable_(tree_of(roles_, authpb::Permission::READ)),
      writable_(tree_of(roles_, authpb::Permission::WRITE)) {}

}  // namespace etcdpp::auth
