#include <etcdpp/auth/changes.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <etcdpp/auth/errc.h>
#include <etcdpp/base/base64.h>

#include "by_name.h"
#include "go_sort.h"
#include "settings.h"
#include "state_editor.h"

namespace etcdpp::auth {

namespace {

/// Makes each edit twice: in the next State, and as a row.
class Draft {
 public:
  explicit Draft(const State& state) : editor_(state), revision_(state.revision()) {}

  void set_enabled(bool enabled) {
    rows_.push_back({Table::kSettings, std::string(kEnabledKey), std::string(1, enabled ? '\1' : '\0')});
    editor_.set_enabled(enabled);
  }
  void put(authpb::User user) {
    rows_.push_back({Table::kUsers, user.name(), user.SerializeAsString()});
    editor_.put(std::move(user));
  }
  void put(authpb::Role role) {
    rows_.push_back({Table::kRoles, role.name(), role.SerializeAsString()});
    editor_.put(std::move(role));
  }
  void erase_user(const std::string& name) {
    rows_.push_back({Table::kUsers, name, std::nullopt});
    editor_.erase_user(name);
  }
  void erase_role(const std::string& name) {
    rows_.push_back({Table::kRoles, name, std::nullopt});
    editor_.erase_role(name);
  }

  Change with_same_revision() && { return {std::move(editor_).finish(), std::move(rows_)}; }
  Change with_next_revision() && {
    rows_.push_back(revision_row(revision_ + 1));
    editor_.set_revision(revision_ + 1);
    return std::move(*this).with_same_revision();
  }

 private:
  StateEditor editor_;
  std::uint64_t revision_;
  std::vector<Row> rows_;
};

template <typename Record>
Change change_of_one(const State& state, Record record) {
  Draft draft(state);
  draft.put(std::move(record));
  return std::move(draft).with_next_revision();
}

/// A copy to edit. etcd builds most new rows field by field, and so loses the fields that it does not know.
template <typename Record>
Record known_fields_of(Record record) {
  record.GetReflection()->MutableUnknownFields(&record)->Clear();
  return record;
}

authpb::User without_role(const authpb::User& user, std::string_view role) {
  authpb::User rest = known_fields_of(user);
  rest.clear_roles();
  for (const std::string& each : user.roles())
    if (each != role) rest.add_roles(each);
  return rest;
}

/// The field `password` of the row. A hash comes in Go's standard base64, and is stored unchecked.
base::Result<std::string> stored_password(const std::string& plain, std::string hashed, const HashPassword& hash) {
  constexpr std::size_t kLongestForBcrypt = 72;
  if (hashed.empty() && !plain.empty()) {
    if (plain.size() > kLongestForBcrypt) return base::Error(Errc::kNoPasswordUser);
    return hash(plain);
  }
  std::erase_if(hashed, [](char c) { return c == '\r' || c == '\n'; });
  std::string decoded;
  const bool standard = hashed.size() % 4 == 0 && hashed.find_first_of("-_") == std::string::npos;
  if (!standard || !base::decode_base64(hashed, decoded)) return base::Error(Errc::kNoPasswordUser);
  return decoded;
}

base::Result<Change> enable(const State& state) {
  if (state.enabled()) return Change{};
  const authpb::User* const root = state.user(kRootUser);
  if (root == nullptr) return base::Error(Errc::kRootUserMissing);
  if (!has_role(*root, kRootRole)) return base::Error(Errc::kRootRoleMissing);
  Draft draft(state);
  draft.set_enabled(true);
  return std::move(draft).with_same_revision();
}

Change disable(const State& state) {
  if (!state.enabled()) return {};
  Draft draft(state);
  draft.set_enabled(false);
  return std::move(draft).with_next_revision();
}

base::Result<Change> add_user(const State& state, const etcdserverpb::AuthUserAddRequest& request,
                              const HashPassword& hash) {
  if (request.name().empty()) return base::Error(Errc::kUserEmpty);
  if (state.user(request.name()) != nullptr) return base::Error(Errc::kUserAlreadyExists);
  authpb::User user;
  user.set_name(request.name());
  *user.mutable_options() = request.options();
  if (!request.options().no_password()) {
    ETCDPP_ASSIGN(*user.mutable_password(), stored_password(request.password(), request.hashedpassword(), hash));
  }
  return change_of_one(state, std::move(user));
}

base::Result<Change> delete_user(const State& state, const std::string& name) {
  if (state.enabled() && name == kRootUser) return base::Error(Errc::kInvalidManagement);
  if (state.user(name) == nullptr) return base::Error(Errc::kUserNotFound);
  Draft draft(state);
  draft.erase_user(name);
  return std::move(draft).with_next_revision();
}

base::Result<Change> change_password(const State& state, const etcdserverpb::AuthUserChangePasswordRequest& request,
                                     const HashPassword& hash) {
  const authpb::User* const old = state.user(request.name());
  if (old == nullptr) return base::Error(Errc::kUserNotFound);
  authpb::User user = known_fields_of(*old);
  user.clear_password();
  if (!user.options().no_password()) {
    ETCDPP_ASSIGN(*user.mutable_password(), stored_password(request.password(), request.hashedpassword(), hash));
  }
  return change_of_one(state, std::move(user));
}

base::Result<Change> grant_role(const State& state, const etcdserverpb::AuthUserGrantRoleRequest& request) {
  const authpb::User* const old = state.user(request.user());
  if (old == nullptr) return base::Error(Errc::kUserNotFound);
  if (request.role() != kRootRole && state.role(request.role()) == nullptr) return base::Error(Errc::kRoleNotFound);
  if (has_role(*old, request.role())) return Change{};
  authpb::User user = *old;
  user.add_roles(request.role());
  std::sort(user.mutable_roles()->begin(), user.mutable_roles()->end());
  return change_of_one(state, std::move(user));
}

base::Result<Change> revoke_role(const State& state, const etcdserverpb::AuthUserRevokeRoleRequest& request) {
  if (state.enabled() && request.name() == kRootUser && request.role() == kRootRole)
    return base::Error(Errc::kInvalidManagement);
  const authpb::User* const old = state.user(request.name());
  if (old == nullptr) return base::Error(Errc::kUserNotFound);
  if (!has_role(*old, request.role())) return base::Error(Errc::kRoleNotGranted);
  return change_of_one(state, without_role(*old, request.role()));
}

base::Result<Change> add_role(const State& state, const std::string& name) {
  if (name.empty()) return base::Error(Errc::kRoleEmpty);
  if (state.role(name) != nullptr) return base::Error(Errc::kRoleAlreadyExists);
  authpb::Role role;
  role.set_name(name);
  return change_of_one(state, std::move(role));
}

base::Result<Change> delete_role(const State& state, const std::string& name) {
  if (state.enabled() && name == kRootRole) return base::Error(Errc::kInvalidManagement);
  if (state.role(name) == nullptr) return base::Error(Errc::kRoleNotFound);
  Draft draft(state);
  draft.erase_role(name);
  for (const std::string_view each : state.user_names())
    if (const authpb::User& user = *state.user(each); has_role(user, name)) draft.put(without_role(user, name));
  return std::move(draft).with_next_revision();
}

bool is_valid_range(std::string_view key, std::string_view range_end) {
  return !key.empty() && (range_end.empty() || key < range_end || range_end == std::string_view("\0", 1));
}

void sort_as_go_does(google::protobuf::RepeatedPtrField<authpb::Permission>& permissions) {
  std::vector<std::string_view> keys;
  keys.reserve(static_cast<std::size_t>(permissions.size()));
  for (const authpb::Permission& permission : permissions) keys.emplace_back(permission.key());
  google::protobuf::RepeatedPtrField<authpb::Permission> sorted;
  for (const std::size_t from : order_of_go_sort(keys)) sorted.Add(std::move(permissions[static_cast<int>(from)]));
  permissions.Swap(&sorted);
}

base::Result<Change> grant_permission(const State& state, const etcdserverpb::AuthRoleGrantPermissionRequest& request) {
  if (!request.has_perm()) return base::Error(Errc::kPermissionNotGiven);
  const authpb::Permission& granted = request.perm();
  if (!is_valid_range(granted.key(), granted.range_end())) return base::Error(Errc::kInvalidManagement);
  const authpb::Role* const old = state.role(request.name());
  if (old == nullptr) return base::Error(Errc::kRoleNotFound);
  authpb::Role role = *old;
  auto& permissions = *role.mutable_keypermission();
  // Only the first permission with this key can be replaced. A later one with the same range stays beside the new one.
  const auto first = std::partition_point(permissions.begin(), permissions.end(),
                                          [&](const authpb::Permission& each) { return each.key() < granted.key(); });
  if (first != permissions.end() && first->key() == granted.key() && first->range_end() == granted.range_end()) {
    first->set_permtype(granted.permtype());
  } else {
    permissions.Add(known_fields_of(granted));
    sort_as_go_does(permissions);
  }
  return change_of_one(state, std::move(role));
}

base::Result<Change> revoke_permission(const State& state,
                                       const etcdserverpb::AuthRoleRevokePermissionRequest& request) {
  const authpb::Role* const old = state.role(request.role());
  if (old == nullptr) return base::Error(Errc::kRoleNotFound);
  authpb::Role role;
  role.set_name(old->name());
  for (const authpb::Permission& each : old->keypermission())
    if (each.key() != request.key() || each.range_end() != request.range_end()) *role.add_keypermission() = each;
  if (role.keypermission_size() == old->keypermission_size()) return base::Error(Errc::kPermissionNotGranted);
  return change_of_one(state, std::move(role));
}

}  // namespace

bool is_change(const etcdserverpb::InternalRaftRequest& request) {
  return request.has_auth_enable() || request.has_auth_disable() || request.has_auth_user_add() ||
         request.has_auth_user_delete() || request.has_auth_user_change_password() ||
         request.has_auth_user_grant_role() || request.has_auth_user_revoke_role() || request.has_auth_role_add() ||
         request.has_auth_role_delete() || request.has_auth_role_grant_permission() ||
         request.has_auth_role_revoke_permission();
}

base::Result<Change> change(const State& state, const etcdserverpb::InternalRaftRequest& request,
                            const HashPassword& hash) {
  if (request.has_auth_enable()) return enable(state);
  if (request.has_auth_disable()) return disable(state);
  if (request.has_auth_user_add()) return add_user(state, request.auth_user_add(), hash);
  if (request.has_auth_user_delete()) return delete_user(state, request.auth_user_delete().name());
  if (request.has_auth_user_change_password()) return change_password(state, request.auth_user_change_password(), hash);
  if (request.has_auth_user_grant_role()) return grant_role(state, request.auth_user_grant_role());
  if (request.has_auth_user_revoke_role()) return revoke_role(state, request.auth_user_revoke_role());
  if (request.has_auth_role_add()) return add_role(state, request.auth_role_add().name());
  if (request.has_auth_role_delete()) return delete_role(state, request.auth_role_delete().role());
  if (request.has_auth_role_grant_permission()) return grant_permission(state, request.auth_role_grant_permission());
  if (request.has_auth_role_revoke_permission()) return revoke_permission(state, request.auth_role_revoke_permission());
  return Change{};
}

}  // namespace etcdpp::auth
