#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/auth/rows.h>
#include <etcdpp/auth/state.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::auth {

/// What an entry does to users and roles.
struct Change {
  /// Null if the request succeeds and changes nothing, as when a user is granted a role again.
  std::shared_ptr<const State> next;
  /// The writes of etcd, byte for byte. The state sums count them, so every release must make the same ones.
  std::vector<Row> rows;
};

/// Entries of etcd 3.4 and older carry a plain password of at most 72 bytes, which each member hashes. All members of
/// etcdpp must come to the same hash.
using HashPassword = std::function<std::string(std::string_view password)>;

/// Whether the request turns authentication on or off, or changes a user or a role.
bool is_change(const etcdserverpb::InternalRaftRequest& request);

/// Computes the effect of a request for which is_change() holds, or etcd's reason to refuse it. It does not judge the
/// sender: call check_entry() first. The time grows with the number of users, and with the permissions of those whose
/// rights change.
base::Result<Change> change(const State& state, const etcdserverpb::InternalRaftRequest& request,
                            const HashPassword& hash);

}  // namespace etcdpp::auth
