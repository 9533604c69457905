#pragma once

#include <algorithm>
#include <memory>
#include <string_view>

#include <etcdpp/auth/state.h>

#include "rights.h"

namespace etcdpp::auth {

/// The name of an element of a State's users or roles.
struct NameOf {
  std::string_view operator()(const std::shared_ptr<const RoleRanges>& role) const { return role->row.name(); }
  template <typename User>
  std::string_view operator()(const User& user) const {
    return user.row->name();
  }
};

/// The element with this name in a sorted list, or the end.
template <typename List>
auto find_by_name(List& list, std::string_view name) {
  const auto found = std::ranges::lower_bound(list, name, {}, NameOf{});
  return found != list.end() && NameOf{}(*found) == name ? found : list.end();
}

inline bool has_role(const authpb::User& user, std::string_view role) {
  return std::ranges::find(user.roles(), role) != user.roles().end();
}

}  // namespace etcdpp::auth
