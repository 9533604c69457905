#include "refusals.h"

#include <algorithm>

namespace etcdpp::inspect::log {

namespace {

// Whether the sender surely may do all of this. It asks for more than etcd does, which only leaves more in doubt.
bool surely_permitted(const EntryView& entry, const auth::State& users) {
  if (!users.enabled() || entry.auth_revision < users.revision()) return false;
  if (users.check_root(entry.user)) return true;
  bool all = true;
  const bool readable = for_each_operation(entry, [&](const Operation& operation) {
    const auto may = [&](auth::Access access) {
      return users.check({entry.user, entry.auth_revision}, access, operation.key, operation.range_end).has_value();
    };
    const bool writes = operation.what == Operation::What::kPut || operation.what == Operation::What::kDelete;
    all = all && operation.lease == 0 && may(auth::Access::kRead) && (!writes || may(auth::Access::kWrite));
  });
  return readable && all;
}

}  // namespace

void Refusals::note(const EntryView& entry) {
  const std::string_view kind = entry.kind;
  if (kind == "alarm") {
    const std::uint64_t action = number_field(entry.body, 1);
    const std::pair alarm(number_field(entry.body, 2), number_field(entry.body, 3));
    if (action == 1) alarms_.insert(alarm);
    if (action == 2 && alarms_.erase(alarm) == 0) old_alarm_until_ = entry.index;
    if (alarms_.empty() == (alarm_turns_.size() % 2 == 1)) alarm_turns_.push_back(entry.index);
  }
  // A user who is not root cannot turn authentication off.
  if (kind == "auth_disable" && (entry.user == "root" || !auth_on_)) {
    auth_on_ = false;
    last_auth_disable_ = std::max(last_auth_disable_, entry.index);
  } else if (!entry.user.empty() || kind == "auth_enable" || kind == "authenticate") {
    auth_on_ = true;
  }
  if (kind.starts_with("auth_") && !kind.ends_with("_get") && !kind.ends_with("_list") && kind != "auth_status")
    last_auth_change_ = std::max(last_auth_change_, entry.index);
}

bool Refusals::may_have_alarm(std::uint64_t index, const Witness::Facts* database) const {
  const auto is_on = [&](std::uint64_t at) {
    return (std::ranges::upper_bound(alarm_turns_, at) - alarm_turns_.begin()) % 2 == 1;
  };
  if (index < old_alarm_until_ || is_on(index)) return true;
  // An alarm may be raised twice. Only a database would show it if the first time was before the log.
  if (database == nullptr) return !alarm_turns_.empty() && index < alarm_turns_.front();
  return database->has_alarm && !is_on(database->applied_index);
}

const char* Refusals::doubt(const EntryView& entry, const Witness::Facts* database) const {
  if (may_have_alarm(entry.index, database)) return "an alarm may have refused it";
  if (entry.index > last_auth_disable_ && !auth_on_ && (database == nullptr || !database->users->enabled()))
    return nullptr;
  // After the last change, the permissions are those of the database.
  if (database != nullptr && std::min(entry.index, database->applied_index + 1) > last_auth_change_ &&
      surely_permitted(entry, *database->users))
    return nullptr;
  return "authentication may have refused it";
}

}  // namespace etcdpp::inspect::log
