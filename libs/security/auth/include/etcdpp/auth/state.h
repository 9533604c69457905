#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

#include <authpb/auth.pb.h>

namespace etcdpp::auth {

inline constexpr std::string_view kRootUser = "root";
/// Whoever has this role may do everything. It can be granted even if no role of this name was added.
inline constexpr std::string_view kRootRole = "root";

/// Who has sent a request, as the header of a log entry says it. Without a login, both fields are empty.
struct Identity {
  std::string_view user;
  /// The revision of users and roles for which the login is valid.
  std::uint64_t revision = 0;
};

enum class Access : std::uint8_t { kRead, kWrite };

class Rights;
struct RoleRanges;

/// The users, the roles and their permissions after some log entry, and whether they are enforced.
///
/// A State never changes, so any thread may use it. A change makes a new one (changes.h), which shares with the old one
/// every user, role and tree of permissions that the change does not touch. rows.h reads one from a database.
class State {
 public:
  /// The state of a new cluster: authentication is off, there are no users, and the revision is 1.
  State() = default;

  bool enabled() const { return enabled_; }
  /// It increases with each change of a user or role, and when authentication is turned off.
  std::uint64_t revision() const { return revision_; }

  /// Null if there is none of this name. The result lives as long as this State.
  const authpb::User* user(std::string_view name) const;
  const authpb::Role* role(std::string_view name) const;
  /// In the order of their bytes.
  std::vector<std::string_view> user_names() const;
  std::vector<std::string_view> role_names() const;

  /// Whether `who` may read or write [key, range_end). `range_end` is the one of the request: empty for a single key,
  /// and a zero byte for no end. This allocates nothing. It costs a binary search among the users, and a search in one
  /// tree. The check does not refuse a revision from the future.
  ///
  /// Errors, only if authentication is on: kUserEmpty for revision 0, kOldRevision, kPermissionDenied.
  base::Result<> check(Identity who, Access access, base::BytesView key, base::BytesView range_end = {}) const;
  /// Whether the user has the role root. As in etcd, the revision of the login plays no part.
  ///
  /// Errors, only if authentication is on: kUserEmpty, kUserNotFound, kPermissionDenied.
  base::Result<> check_root(std::string_view name) const;

 private:
  friend class StateEditor;

  struct User {
    std::shared_ptr<const authpb::User> row;
    /// Users with the same roles share them.
    std::shared_ptr<const Rights> rights;
  };
  const User* find_user(std::string_view name) const;

  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  std::vector<User> users_;                               // sorted by name
  std::vector<std::shared_ptr<const RoleRanges>> roles_;  // sorted by name
};

}  // namespace etcdpp::auth
