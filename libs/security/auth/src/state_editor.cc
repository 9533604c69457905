#include "state_editor.h"

#include <algorithm>
#include <map>
#include <vector>

#include "by_name.h"
#include "rights.h"

namespace etcdpp::auth {

namespace {

template <typename List>
void put_by_name(List& list, typename List::value_type element) {
  const std::string_view name = NameOf{}(element);
  const auto place = std::ranges::lower_bound(list, name, {}, NameOf{});
  if (place != list.end() && NameOf{}(*place) == name) {
    *place = std::move(element);
  } else {
    list.insert(place, std::move(element));
  }
}

struct ByRoles {
  bool operator()(const authpb::User* a, const authpb::User* b) const {
    return std::lexicographical_compare(a->roles().begin(), a->roles().end(), b->roles().begin(), b->roles().end());
  }
};

}  // namespace

void StateEditor::put(authpb::User user) {
  put_by_name(next_.users_, {std::make_shared<const authpb::User>(std::move(user)), nullptr});
}

void StateEditor::put(authpb::Role role) {
  for (State::User& user : next_.users_)
    if (has_role(*user.row, role.name())) user.rights = nullptr;
  put_by_name(next_.roles_, std::make_shared<const RoleRanges>(std::move(role)));
}

void StateEditor::erase_user(std::string_view name) {
  next_.users_.erase(find_by_name(next_.users_, name));
}

void StateEditor::erase_role(std::string_view name) {
  next_.roles_.erase(find_by_name(next_.roles_, name));
}

std::shared_ptr<const Rights> StateEditor::rights_of(const authpb::User& user) const {
  std::vector<std::shared_ptr<const RoleRanges>> roles;
  for (const std::string& name : user.roles())
    if (const auto role = find_by_name(next_.roles_, name); role != next_.roles_.end()) roles.push_back(*role);
  return std::make_shared<const Rights>(has_role(user, kRootRole), std::move(roles));
}

std::shared_ptr<const State> StateEditor::finish() && {
  // For each list of roles that needs rights: those of another user with this list, if there is one.
  std::map<const authpb::User*, std::shared_ptr<const Rights>, ByRoles> needed;
  for (const State::User& user : next_.users_)
    if (!user.rights) needed.emplace(user.row.get(), nullptr);
  for (const State::User& user : next_.users_)
    if (const auto same = needed.find(user.row.get()); user.rights && same != needed.end()) same->second = user.rights;
  for (State::User& user : next_.users_) {
    if (user.rights) continue;
    std::shared_ptr<const Rights>& shared = needed[user.row.get()];
    if (!shared) shared = rights_of(*user.row);
    user.rights = shared;
  }
  return std::make_shared<const State>(std::move(next_));
}

}  // namespace etcdpp::auth
