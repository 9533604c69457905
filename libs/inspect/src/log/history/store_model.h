#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "history_printer.h"
#include "logged_keys.h"
#include "logged_users.h"
#include "log/entries/request_parts.h"

namespace etcdpp::inspect::log {

/// The key space that results from a log, beginning with its first entry. It follows etcd's rules about which requests
/// change something, and which revision they get. These depend on comparisons of transactions, leases, alarms and
/// permissions. Keys and values stay in the log (see LoggedKeys). One owner.
class StoreModel {
 public:
  StoreModel(EffectiveLog& log, base::BytesView key) : log_(log), key_(key), keys_(log) {}

  /// Applies the next entry, which the log has loaded, and returns its writes to the key. If the request was refused,
  /// they are those that it asked for.
  std::vector<KeyWrite> apply(const EntryView& entry);

  std::int64_t revision() const { return revision_; }

 private:
  using Slot = LoggedKeys::Slot;
  using Path = std::vector<bool>;
  struct KeyPlace {
    std::uint64_t position = 0;
    std::uint32_t size = 0;
  };
  struct Lease {
    std::vector<KeyPlace> keys;
    /// The number of those keys that were deleted or have got another lease.
    std::size_t stale = 0;
  };
  /// This user may write the first `keys` keys of this lease.
  struct LeaseCheck {
    std::uint64_t lease = 0;
    std::string user;
    std::uint64_t login_revision = 0;
    std::uint64_t auth_revision = 0;
    std::size_t keys = 0;
  };

  base::Bytes key_at(const KeyPlace& place) { return base::Bytes(log_.bytes_at(place.position, place.size)); }
  base::BytesView value_of(const Slot& slot) { return log_.bytes_at(slot.value_position, slot.value_size); }
  void tidy(std::uint64_t id, Lease& lease);
  void detach(const Slot& slot);

  // The result of these functions is empty, or says in etcd's words why nothing changed.
  std::string try_apply(const EntryView& entry);
  std::string apply_request(const EntryView& entry);
  std::string apply_alarm(base::BytesView body);
  std::string revoke(std::uint64_t lease);
  std::string check_put(const Put& put);

  /// Whether `may_write` holds for the sender of the entry and all keys of the lease.
  bool may_write_lease(const EntryView& entry, std::uint64_t lease, const std::function<bool(base::BytesView)>& may_write);

  bool holds(const Compare& compare);
  void choose(base::BytesView txn, Path& path, int depth);
  std::string check_txn(base::BytesView txn, const Path& path, std::size_t& at, int depth);
  static bool writes(base::BytesView txn, int depth = 0);
  void run_txn(base::BytesView txn, const Path& path, std::size_t& at, int depth);

  void put(const Put& put);
  void erase(base::BytesView key, base::BytesView end);
  void begin() { sub_ = 0; }
  void end() { revision_ += sub_ > 0 ? 1 : 0; }

  EffectiveLog& log_;
  const base::Bytes key_;
  std::vector<KeyWrite> writes_;
  std::int64_t revision_ = 1;
  std::int64_t compacted_ = 0;
  /// The number of writes so far of the current request.
  std::int64_t sub_ = 0;
  LoggedKeys keys_;
  std::map<std::uint64_t, Lease> leases_;
  LeaseCheck last_checked_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> alarms_;
  LoggedUsers users_;
};

}  // namespace etcdpp::inspect::log
