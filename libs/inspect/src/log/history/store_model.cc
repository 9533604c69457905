#include "store_model.h"

#include <algorithm>
#include <utility>

namespace etcdpp::inspect::log {

namespace {

constexpr std::uint64_t kNoSpace = 1;
constexpr std::uint64_t kCorrupt = 2;

}  // namespace

std::vector<KeyWrite> StoreModel::apply(const EntryView& entry) {
  const std::string refused = try_apply(entry);
  if (!refused.empty()) {
    for_each_operation(entry, [&](const Operation& operation) {
      const bool is_put = operation.what == Operation::What::kPut;
      if ((!is_put && operation.what != Operation::What::kDelete) || !operation.touches(key_)) return;
      KeyWrite write{.deletion = !is_put, .lease = operation.lease, .refused = refused};
      if (is_put) write.value = base::Bytes(operation.value);
      writes_.push_back(std::move(write));
    });
  }
  return std::exchange(writes_, {});
}

std::string StoreModel::try_apply(const EntryView& entry) {
  if (!entry.request) return {};
  const auto has_alarm = [&](std::uint64_t type) {
    return std::any_of(alarms_.begin(), alarms_.end(), [&](const auto& alarm) { return alarm.second == type; });
  };
  const std::uint32_t request = entry.request->number;
  const bool of_keys = request >= kRequestRange && request <= kRequestLeaseRevoke;
  if (of_keys && has_alarm(kCorrupt)) return "etcdserver: corrupt cluster";
  if (has_alarm(kNoSpace) && (request == kRequestPut || request == kRequestLeaseGrant || (request == kRequestTxn && writes(entry.body)))) return "etcdserver: no space";
  const auto leases = [&](std::int64_t lease, const auto& may_write) { return may_write_lease(entry, static_cast<std::uint64_t>(lease), may_write); };
  if (std::string refused = users_.apply(entry, leases); !refused.empty()) return refused;
  return apply_request(entry);
}

std::string StoreModel::apply_request(const EntryView& entry) {
  begin();
  switch (entry.request->number) {
    case kRequestPut: {
      const Put request = read_put(entry.body);
      if (std::string refused = check_put(request); !refused.empty()) return refused;
      put(request);
      break;
    }
    case kRequestDeleteRange: {
      const Range request = read_range(entry.body, true);
      erase(request.key, request.end);
      break;
    }
    case kRequestTxn: {
      Path path;
      choose(entry.body, path, 0);
      std::size_t at = 0;
      if (std::string refused = check_txn(entry.body, path, at, 0); !refused.empty()) return refused;
      at = 0;
      run_txn(entry.body, path, at, 0);
      break;
    }
    case kRequestCompaction: {
      const auto revision = static_cast<std::int64_t>(number_field(entry.body, 1));
      if (revision <= compacted_) return "mvcc: required revision has been compacted";
      if (revision > revision_) return "mvcc: required revision is a future revision";
      compacted_ = revision;
      break;
    }
    case kRequestLeaseGrant: {
      const std::uint64_t id = number_field(entry.body, 2);
      if (!leases_.try_emplace(id).second) return "etcdserver: lease already exists";
      break;
    }
    case kRequestLeaseRevoke: return revoke(number_field(entry.body, 1));
    case kRequestAlarm: return apply_alarm(entry.body);
    default: break;
  }
  end();
  return {};
}

std::string StoreModel::apply_alarm(base::BytesView body) {
  const std::uint64_t action = number_field(body, 1);
  const std::pair<std::uint64_t, std::uint64_t> alarm(number_field(body, 2), number_field(body, 3));
  if (action == 1 && alarm.second != 0) alarms_.insert(alarm);
  if (action == 2) alarms_.erase(alarm);
  return {};
}

// Removes the keys from the list of a lease that no longer have this lease.
void StoreModel::tidy(std::uint64_t id, Lease& lease) {
  if (lease.stale == 0) return;
  std::erase_if(lease.keys, [&](const KeyPlace& place) {
    const Slot* slot = keys_.find(key_at(place));
    return !slot || slot->lease != id || slot->key_position != place.position;
  });
  lease.stale = 0;
}

void StoreModel::detach(const Slot& slot) {
  if (const auto lease = leases_.find(slot.lease); slot.lease != 0 && lease != leases_.end()) ++lease->second.stale;
}

bool StoreModel::may_write_lease(const EntryView& entry, std::uint64_t lease, const std::function<bool(base::BytesView)>& may_write) {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return true;
  Lease& checked = found->second;
  // A client may put many keys with one lease. As long as its permissions are the same, only new keys are examined.
  if (last_checked_.lease != lease || last_checked_.user != entry.user || last_checked_.login_revision != entry.auth_revision ||
      last_checked_.auth_revision != users_.revision() || checked.stale > 0) {
    tidy(lease, checked);
    last_checked_ = {lease, std::string(entry.user), entry.auth_revision, users_.revision(), 0};
  }
  for (; last_checked_.keys < checked.keys.size(); ++last_checked_.keys)
    if (!may_write(key_at(checked.keys[last_checked_.keys]))) return false;
  return true;
}

std::string StoreModel::revoke(std::uint64_t lease) {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return "lease not found";
  tidy(lease, found->second);
  // The keys are deleted in their order, so the sub-revision of one is the number of those before it.
  bool has_key = false;
  std::int64_t before_key = 0;
  for (const KeyPlace& place : found->second.keys) {
    const base::Bytes key = key_at(place);
    has_key = has_key || key == key_;
    if (key < key_) ++before_key;
    keys_.erase(key, {});
    ++sub_;
  }
  if (has_key) writes_.push_back({.deletion = true, .revision = revision_ + 1, .sub = before_key});
  leases_.erase(found);
  last_checked_ = {};
  end();
  return {};
}

std::string StoreModel::check_put(const Put& request) {
  if (request.lease != 0 && !leases_.contains(request.lease)) return "etcdserver: requested lease not found";
  if ((request.ignore_value || request.ignore_lease) && !keys_.find(request.key)) return "etcdserver: key not found";
  return {};
}

void StoreModel::put(const Put& request) {
  const auto main = static_cast<std::uint32_t>(revision_ + 1);
  Slot* const found = keys_.find(request.key);
  Slot& slot = found ? *found : keys_.add(request.key);
  if (!found) slot.created = main;
  slot.modified = main;
  ++slot.version;
  if (!request.ignore_value) {
    slot.value_position = log_.position_of(request.value);
    slot.value_size = static_cast<std::uint32_t>(request.value.size());
  }
  if (!request.ignore_lease && slot.lease != request.lease) {
    detach(slot);
    slot.lease = request.lease;
    // The new position tells this attachment from earlier ones in the lists of the leases.
    slot.key_position = log_.position_of(request.key);
    if (const auto now = leases_.find(slot.lease); slot.lease != 0 && now != leases_.end()) {
      Lease& lease = now->second;
      if (lease.stale > lease.keys.size() / 2) {
        tidy(slot.lease, lease);
        last_checked_ = {};
      }
      lease.keys.push_back({slot.key_position, slot.key_size});
    }
  }
  if (request.key == key_) writes_.push_back({false, base::Bytes(value_of(slot)), slot.lease, main, sub_, slot.version});
  ++sub_;
}

void StoreModel::erase(base::BytesView key, base::BytesView end) {
  const Slot* const wanted = Range{key, end}.includes(key_) ? keys_.find(key_) : nullptr;
  const std::int64_t before = sub_;
  keys_.each(key, end, [&](const Slot& slot) {
    detach(slot);
    if (&slot == wanted) writes_.push_back({.deletion = true, .revision = revision_ + 1, .sub = sub_});
    ++sub_;
    return true;
  });
  if (sub_ > before) keys_.erase(key, end);
}

bool StoreModel::holds(const Compare& compare) {
  const auto one = [&](const Slot& slot) {
    const auto of = [&](std::int64_t number) { return compare.accepts(number < compare.number ? -1 : number > compare.number ? 1 : 0); };
    switch (compare.target) {
      case Compare::kVersion: return of(slot.version);
      case Compare::kCreate: return of(slot.created);
      case Compare::kMod: return of(slot.modified);
      case Compare::kValue: return compare.accepts(value_of(slot).compare(compare.value));
      case Compare::kLease: return of(static_cast<std::int64_t>(slot.lease));
      default: return compare.accepts(0);
    }
  };
  std::optional<bool> all;
  keys_.each(compare.key, compare.end, [&](const Slot& slot) { return *(all = one(slot)); });
  // An absent key has zeros for its numbers, but no value to compare.
  return all ? *all : compare.target != Compare::kValue && one({});
}

// All comparisons use the state before the transaction, also those of nested transactions.
void StoreModel::choose(base::BytesView txn, Path& path, int depth) {
  if (depth > kMaxNesting) return;
  const bool success = each_compare(txn, [&](const Compare& compare) { return holds(compare); });
  path.push_back(success);
  each_operation(txn, success, [&](std::uint32_t what, base::BytesView body) {
    if (what == kOpTxn) choose(body, path, depth + 1);
    return true;
  });
}

std::string StoreModel::check_txn(base::BytesView txn, const Path& path, std::size_t& at, int depth) {
  std::string refused;
  if (depth > kMaxNesting || at >= path.size()) return refused;
  each_operation(txn, path[at++], [&](std::uint32_t what, base::BytesView body) {
    if (what == kOpRange) {
      const Range range = read_range(body, false);
      if (range.revision > revision_) refused = "mvcc: required revision is a future revision";
      else if (range.revision != 0 && range.revision < compacted_) refused = "mvcc: required revision has been compacted";
    } else if (what == kOpPut) {
      refused = check_put(read_put(body));
    } else if (what == kOpTxn) {
      refused = check_txn(body, path, at, depth + 1);
    }
    return refused.empty();
  });
  return refused;
}

// Whether etcd counts the transaction against the quota. It does if any branch has a put.
bool StoreModel::writes(base::BytesView txn, int depth) {
  const auto is_no_put = [&](std::uint32_t what, base::BytesView body) {
    return what != kOpPut && (what != kOpTxn || depth >= kMaxNesting || !writes(body, depth + 1));
  };
  return !each_operation(txn, true, is_no_put) || !each_operation(txn, false, is_no_put);
}

void StoreModel::run_txn(base::BytesView txn, const Path& path, std::size_t& at, int depth) {
  if (depth > kMaxNesting || at >= path.size()) return;
  each_operation(txn, path[at++], [&](std::uint32_t what, base::BytesView body) {
    if (what == kOpPut) {
      put(read_put(body));
    } else if (what == kOpDelete) {
      const Range range = read_range(body, true);
      erase(range.key, range.end);
    } else if (what == kOpTxn) {
      run_txn(body, path, at, depth + 1);
    }
    return true;
  });
}

}  // namespace etcdpp::inspect::log
