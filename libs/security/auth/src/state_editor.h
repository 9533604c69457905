#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include <etcdpp/auth/state.h>

namespace etcdpp::auth {

/// Makes a State from another one. It copies pointers, and builds new trees only for the users whose rights have
/// changed.
class StateEditor {
 public:
  explicit StateEditor(State from) : next_(std::move(from)) {}

  void set_enabled(bool enabled) { next_.enabled_ = enabled; }
  void set_revision(std::uint64_t revision) { next_.revision_ = revision; }
  /// These add the user or role, or replace the one of the same name.
  void put(authpb::User user);
  void put(authpb::Role role);
  /// It must exist.
  void erase_user(std::string_view name);
  /// It must exist. Its users must be put again without it.
  void erase_role(std::string_view name);

  std::shared_ptr<const State> finish() &&;

 private:
  std::shared_ptr<const Rights> rights_of(const authpb::User& user) const;

  /// Until finish(), a user without `rights` needs new ones.
  State next_;
};

}  // namespace etcdpp::auth
