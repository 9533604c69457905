#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/auth/changes.h>
#include <etcdpp/auth/checks.h>
#include <etcdpp/auth/logins.h>
#include <etcdpp/credentials/passwords.h>

#include "requests.h"

namespace etcdpp::server {

namespace {

template <typename Response>
std::unique_ptr<Response> response_with_header(const ApplyState& state) {
  auto response = std::make_unique<Response>();
  response->mutable_header()->set_revision(state.store.revision());
  return response;
}

ResponseMessage response_to_change(const ApplyState& state, const etcdserverpb::InternalRaftRequest& r) {
  namespace pb = etcdserverpb;
  if (r.has_auth_enable()) return response_with_header<pb::AuthEnableResponse>(state);
  if (r.has_auth_disable()) return response_with_header<pb::AuthDisableResponse>(state);
  if (r.has_auth_user_add()) return response_with_header<pb::AuthUserAddResponse>(state);
  if (r.has_auth_user_delete()) return response_with_header<pb::AuthUserDeleteResponse>(state);
  if (r.has_auth_user_change_password()) return response_with_header<pb::AuthUserChangePasswordResponse>(state);
  if (r.has_auth_user_grant_role()) return response_with_header<pb::AuthUserGrantRoleResponse>(state);
  if (r.has_auth_user_revoke_role()) return response_with_header<pb::AuthUserRevokeRoleResponse>(state);
  if (r.has_auth_role_add()) return response_with_header<pb::AuthRoleAddResponse>(state);
  if (r.has_auth_role_delete()) return response_with_header<pb::AuthRoleDeleteResponse>(state);
  if (r.has_auth_role_grant_permission()) return response_with_header<pb::AuthRoleGrantPermissionResponse>(state);
  return response_with_header<pb::AuthRoleRevokePermissionResponse>(state);
}

/// Neither the salt nor the cost may depend on the member, because the state sums count the row.
std::string hash_of_logged_password(std::string_view password, std::uint64_t entry_index, std::uint64_t request_id) {
  char salt[credentials::kSaltBytes];
  base::put_be64(salt, entry_index);
  base::put_be64(salt + 8, request_id);
  // No login can have a password with a zero byte, and none matches an empty hash.
  return credentials::hash_password(password, credentials::kDefaultCost, {salt, sizeof salt}).value_or("");
}

void end_logins(auth::Logins& logins, const etcdserverpb::InternalRaftRequest& request) {
  if (request.has_auth_disable()) logins.end_all();
  if (request.has_auth_user_delete()) logins.end_of_user(request.auth_user_delete().name());
  if (request.has_auth_user_change_password()) logins.end_of_user(request.auth_user_change_password().name());
}

}  // namespace

base::Result<> check_sender(const ApplyState& state, const etcdserverpb::InternalRaftRequest& request) {
  if (!state.users.state().enabled()) return {};
  return auth::check_entry(state.users.state(), request, [&state](std::int64_t lease, const auto& holds) {
    constexpr std::size_t kKeysAtOnce = 1'000;
    // Renewals go on between the slices.
    std::vector<base::Bytes> keys;
    for (std::size_t left = state.lessor->count_keys(lease); left > 0; keys.clear()) {
      state.lessor->next_keys(lease, left, kKeysAtOnce, keys);
      if (!std::ranges::all_of(keys, holds)) return false;
    }
    return true;
  });
}

std::size_t leased_keys_to_check(const ApplyState& state, const etcdserverpb::InternalRaftRequest& request) {
  std::size_t keys = 0;
  if (!state.users.state().enabled() || (request.put().lease() == 0 && !request.has_txn())) return keys;
  static_cast<void>(auth::check_entry(state.users.state(), request, [&](std::int64_t lease, const auto&) {
    keys += state.lessor->count_keys(lease);
    return true;
  }));
  return keys;
}

base::Result<ResponseMessage> apply_user_change(ApplyState& state, const etcdserverpb::InternalRaftRequest& request,
                                                std::uint64_t entry_index) {
  const auto hash = [&](std::string_view password) {
    return hash_of_logged_password(password, entry_index, request.header().id());
  };
  ETCDPP_ASSIGN(const auth::Change change, auth::change(state.users.state(), request, hash));
  if (!change.next) return response_to_change(state, request);
  state.users.apply(change);
  if (state.logins != nullptr) end_logins(*state.logins, request);
  state.logger.info(request.has_auth_enable()    ? "enabled authentication"
                    : request.has_auth_disable() ? "disabled authentication"
                                                 : "changed users or roles",
                    {{"request", name_of(kind_of(request))}, {"auth-revision", change.next->revision()}});
  return response_to_change(state, request);
}

base::Result<ResponseMessage> apply_login(ApplyState& state, const etcdserverpb::InternalAuthenticateRequest& request,
                                          std::uint64_t entry_index) {
  auto response = response_with_header<etcdserverpb::AuthenticateResponse>(state);
  ETCDPP_ASSIGN(*response->mutable_token(), auth::log_in(state.users.state(), request, entry_index));
  if (state.logins != nullptr && !response->token().empty()) state.logins->begin(request.name(), response->token());
  return ResponseMessage(std::move(response));
}

}  // namespace etcdpp::server
