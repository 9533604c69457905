#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/inspect/log/lease_end.h>

#include "schema.h"

namespace etcdpp::inspect::log {

/// This is deeper than any valid request: etcd allows 127 nested transactions, which take 254 levels.
inline constexpr int kMaxNesting = 1000;

/// The parts of a raft entry. They are read from its bytes without copying, and borrow from them.
struct EntryView {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  /// raftpb.EntryType: 0 normal, 1 conf change, 2 conf change v2.
  std::uint64_t type = 0;
  base::BytesView data;

  // The following fields are set for normal entries, as far as the request can be read.
  std::uint64_t request_id = 0;
  std::uint64_t auth_revision = 0;
  base::BytesView user;
  /// The field of InternalRaftRequest that is set, or kV2Request, and its bytes. It is null for conf changes, empty
  /// entries and unknown requests.
  const Field* request = nullptr;
  base::BytesView body;
  /// The name of the request: "put", "conf_change", "empty", …. It is "none" if there is no request, "unknown" for a
  /// request of a later etcd, and "undecodable" if it cannot be read.
  std::string_view kind;
  /// InternalRaftRequest.ID is set, and not only the ID in the header. etcdpp marks the expiry of a lease this way.
  bool has_outer_id = false;

  bool normal() const { return type == 0; }
  LeaseEnd lease_end() const {
    if (kind != "lease_revoke") return LeaseEnd::kNone;
    if (!user.empty() && user != "root") return LeaseEnd::kRevoked;
    return has_outer_id ? LeaseEnd::kExpired : LeaseEnd::kExpiredOrRevoked;
  }
  /// The user, unless the entry is known to come from the leader itself.
  base::BytesView acting_user() const { return lease_end() == LeaseEnd::kExpired ? base::BytesView() : user; }
};

/// The result is empty if the bytes are not an entry. A request that cannot be read has the kind "undecodable".
std::optional<EntryView> view_entry(base::BytesView record_data);

/// A single operation of a request, on keys or on a lease.
struct Operation {
  enum class What { kPut, kDelete, kRange, kCompare, kLease } what;
  base::BytesView key;
  /// As in etcd: empty means a single key, and a single zero byte means all keys from `key` on.
  base::BytesView range_end;
  /// Only puts have a value.
  base::BytesView value = {};
  std::uint64_t lease = 0;
  /// The number of bytes that the operation takes in the log.
  std::uint64_t size = 0;
  /// It is in a transaction with comparisons, or in a branch for their failure, so it may not have been carried out.
  bool conditional = false;

  bool touches(base::BytesView wanted) const;
  bool touches_prefix(base::BytesView prefix) const;
};

/// Visits every operation of a request in order, also those in nested transactions. Returns false if the request cannot
/// be read to its end.
bool for_each_operation(const EntryView& entry, const std::function<void(const Operation&)>& visit);

}  // namespace etcdpp::inspect::log
