#pragma once

#include <cstdint>
#include <functional>

#include <etcdpp/auth/state.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/raft_internal.pb.h>
#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::auth {

/// Which rights each request needs. These are exactly the verdicts of etcd 3.7, because every member judges a write
/// when it applies it: if one member refused what another applied, their data would differ. A stricter rule can
/// therefore only act before a request is proposed.
///
/// While authentication is off, everything passes. The errors are those of State::check(). Threads: any.

/// Tells whether `holds` is true for all keys that are attached to a lease. That is so if the lease does not exist.
/// If the function is empty, the keys of leases are not judged.
using AllKeysOfLease = std::function<bool(std::int64_t lease, const std::function<bool(base::BytesView key)>& holds)>;

/// The right to write all keys of the lease, which its revocation needs. A lease without keys needs no user.
base::Result<> check_lease(const State& state, Identity who, std::int64_t lease, const AllKeysOfLease& leases);

base::Result<> check(const State& state, Identity who, const etcdserverpb::RangeRequest& request);
/// A put needs the right to write its key and all keys of the lease that it names, and for prev_kv the right to read.
base::Result<> check(const State& state, Identity who, const etcdserverpb::PutRequest& request,
                     const AllKeysOfLease& leases);
base::Result<> check(const State& state, Identity who, const etcdserverpb::DeleteRangeRequest& request);
/// Judges the comparisons and both branches at every depth, without recursion. An empty transaction needs no user.
base::Result<> check(const State& state, Identity who, const etcdserverpb::TxnRequest& request,
                     const AllKeysOfLease& leases);

/// Whom the header of the entry names. The result refers to the request.
Identity sender_of(const etcdserverpb::InternalRaftRequest& request);
/// Judges any entry of the log. Changes and lists of users and roles have the errors of State::check_root().
/// Compactions, alarms and grants of leases always pass here; their services judge them.
base::Result<> check_entry(const State& state, const etcdserverpb::InternalRaftRequest& request,
                           const AllKeysOfLease& leases);

}  // namespace etcdpp::auth
