#include <etcdpp/auth/state.h>

#include <etcdpp/auth/errc.h>

#include "by_name.h"
#include "rights.h"

namespace etcdpp::auth {

namespace {

template <typename List>
std::vector<std::string_view> names_in(const List& list) {
  std::vector<std::string_view> names;
  names.reserve(list.size());
  for (const auto& each : list) names.push_back(NameOf{}(each));
  return names;
}

}  // namespace

const State::User* State::find_user(std::string_view name) const {
  const auto found = find_by_name(users_, name);
  return found == users_.end() ? nullptr : &*found;
}

const authpb::User* State::user(std::string_view name) const {
  const User* const found = find_user(name);
  return found == nullptr ? nullptr : found->row.get();
}

const authpb::Role* State::role(std::string_view name) const {
  const auto found = find_by_name(roles_, name);
  return found == roles_.end() ? nullptr : &(*found)->row;
}

std::vector<std::string_view> State::user_names() const {
  return names_in(users_);
}

std::vector<std::string_view> State::role_names() const {
  return names_in(roles_);
}

base::Result<> State::check(Identity who, Access access, base::BytesView key, base::BytesView range_end) const {
  if (!enabled_) return {};
  if (who.revision == 0) return base::Error(Errc::kUserEmpty);
  if (who.revision < revision_) return base::Error(Errc::kOldRevision);
  const User* const found = find_user(who.user);
  if (found == nullptr || !found->rights->permit(access, key, range_end)) return base::Error(Errc::kPermissionDenied);
  return {};
}

base::Result<> State::check_root(std::string_view name) const {
  if (!enabled_) return {};
  if (name.empty()) return base::Error(Errc::kUserEmpty);
  const User* const found = find_user(name);
  if (found == nullptr) return base::Error(Errc::kUserNotFound);
  if (!found->rights->is_root()) return base::Error(Errc::kPermissionDenied);
  return {};
}

}  // namespace etcdpp::auth
