#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/auth/changes.h>
#include <etcdpp/auth/checks.h>
#include <etcdpp/auth/errc.h>

namespace etcdpp::auth::testing {

using Request = etcdserverpb::InternalRaftRequest;

template <typename T>
std::error_code code_of(const base::Result<T>& result) {
  return result ? std::error_code() : result.error().code;
}

/// A State in which authentication is on. Besides root, it has the user u, who has the role r without permissions.
struct Users {
  Users() {
    add_user("root");
    grant_role("root", "root");
    add_user("u");
    add_role("r");
    grant_role("u", "r");
    must([](Request& r) { r.mutable_auth_enable(); });
  }

  template <typename Fill>
  std::error_code apply(const Fill& fill) {
    Request request;
    fill(request);
    auto made = change(*state, request, [](std::string_view plain) { return "hash of " + std::string(plain); });
    if (!made) return made.error().code;
    if (made->next) state = made->next;
    rows = std::move(made->rows);
    return {};
  }
  template <typename Fill>
  void must(const Fill& fill) {
    REQUIRE(!apply(fill));
  }

  void add_user(const std::string& name) {
    must([&](Request& r) { r.mutable_auth_user_add()->set_name(name); });
  }
  void add_role(const std::string& name) {
    must([&](Request& r) { r.mutable_auth_role_add()->set_name(name); });
  }
  void grant_role(const std::string& user, const std::string& role) {
    must([&](Request& r) {
      r.mutable_auth_user_grant_role()->set_user(user);
      r.mutable_auth_user_grant_role()->set_role(role);
    });
  }
  void grant(const std::string& role, int type, const std::string& key, const std::string& end = {}) {
    must([&](Request& r) {
      r.mutable_auth_role_grant_permission()->set_name(role);
      authpb::Permission& permission = *r.mutable_auth_role_grant_permission()->mutable_perm();
      permission.set_permtype(static_cast<authpb::Permission::Type>(type));
      permission.set_key(key);
      permission.set_range_end(end);
    });
  }

  Identity now(std::string_view user) const { return {user, state->revision()}; }
  bool may(Access access, std::string_view key, std::string_view end = {}) const {
    return state->check(now("u"), access, key, end).has_value();
  }

  std::shared_ptr<const State> state = std::make_shared<const State>();
  /// Those of the last request.
  std::vector<Row> rows;
};

}  // namespace etcdpp::auth::testing
