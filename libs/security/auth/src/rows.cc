#include <etcdpp/auth/rows.h>

#include <algorithm>
#include <utility>

#include "settings.h"
#include "state_editor.h"

namespace etcdpp::auth {

namespace {

template <typename Record>
bool decode_into(std::vector<Record>& records, base::BytesView key, base::BytesView value) {
  Record record;
  if (!record.ParseFromArray(value.data(), static_cast<int>(value.size()))) return false;
  // etcd finds a row by its key.
  record.set_name(std::string(key));
  records.push_back(std::move(record));
  return true;
}

}  // namespace

Row revision_row(std::uint64_t revision) {
  std::string value(8, '\0');
  base::put_be64(value.data(), revision);
  return {Table::kSettings, std::string(kRevisionKey), std::move(value)};
}

bool StateLoader::add(Table table, base::BytesView key, base::BytesView value) {
  if (table == Table::kUsers) return decode_into(users_, key, value);
  if (table == Table::kRoles) return decode_into(roles_, key, value);
  if (key == kEnabledKey) enabled_ = value == "\1";
  if (key != kRevisionKey) return true;
  if (value.size() < 8) return false;
  revision_ = std::max<std::uint64_t>(base::get_be64(value.data()), 1);
  return true;
}

std::shared_ptr<const State> StateLoader::finish() && {
  StateEditor editor{State()};
  editor.set_enabled(enabled_);
  editor.set_revision(revision_);
  for (authpb::Role& role : roles_) editor.put(std::move(role));
  for (authpb::User& user : users_) editor.put(std::move(user));
  return std::move(editor).finish();
}

}  // namespace etcdpp::auth
