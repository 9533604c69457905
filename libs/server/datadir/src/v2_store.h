#pragma once

#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/exchange/row_check.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// etcd 3.5 keeps a second store beside its database, in the .snap files and the WAL. It has the keys of the v2 API,
/// and the list of members on which that version relies. A takeover copies only the database, so it first asks these
/// functions whether something would be lost. They only read. `entries` are those after the WAL's snapshot marker.

/// Whether the newest readable .snap file has a key of the v2 API, or one of the entries writes one.
bool has_v2_keys(base::Env& env, const std::string& snap_directory, const std::vector<raft::Entry>& entries);

/// Old releases of 3.5 forgot to store some removals and promotions in the database. The result says how the members in
/// the database differ from those of the marker. It is empty if they are equal, or if the marker cannot tell, because
/// the membership has changed since.
std::string stale_members(const exchange::EtcdFacts& facts, const wal::SnapshotMarker& marker,
                          const std::vector<raft::Entry>& entries);

}  // namespace etcdpp::server
