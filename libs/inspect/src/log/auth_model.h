#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "entry_view.h"

namespace etcdpp::inspect::log {

/// The users, roles and permissions that result from a log. This is enough to know which requests were refused when
/// they were applied, because etcd checks permissions at that time, with the same result on every member. Passwords are
/// not needed. One owner.
class AuthModel {
 public:
  /// Applies a request that only an administrator may send, and changes users and roles. The result is empty, or etcd's
  /// reason for refusing the request.
  std::string apply(const EntryView& entry);

  /// Whether the sender of the entry may write or read [key, range_end). `range_end` has the same meaning as in
  /// requests.
  bool may(const EntryView& entry, bool write, base::BytesView key, base::BytesView range_end) const;
  /// Whether requests of this sender are refused in general. The result is empty, or etcd's reason.
  std::string refuses(const EntryView& entry) const;
  bool is_admin(std::string_view user) const;
  bool enabled() const { return enabled_; }
  std::uint64_t revision() const { return revision_; }

  /// These take the rows of the buckets `auth`, `authUsers` and `authRoles`, instead of the requests that made them.
  void load_setting(base::BytesView name, base::BytesView value);
  void load_user(base::BytesView name, base::BytesView user);
  void load_role(base::BytesView name, base::BytesView role);

 private:
  struct Permission {
    int type = 0;
    std::string key;
    std::string range_end;
  };
  struct Fields {
    std::string name;
    std::string role;
  };

  static Permission read_permission(base::BytesView bytes);
  std::string change_user(std::uint32_t request, base::BytesView body);
  std::string change_role(std::uint32_t request, base::BytesView body);

  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  std::map<std::string, std::set<std::string>, std::less<>> users_;
  std::map<std::string, std::vector<Permission>, std::less<>> roles_;
};

}  // namespace etcdpp::inspect::log
