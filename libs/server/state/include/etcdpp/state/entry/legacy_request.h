#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/base/bytes.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

/// A request of etcd's v2 API: {1 id, 2 method, 3 path, 4 value}. The logs of etcd 3.5 and older contain such entries.
/// It borrows from the bytes of the entry.
struct LegacyRequest {
  std::uint64_t id = 0;
  base::BytesView method{};
  base::BytesView path{};
  base::BytesView value{};

  /// Members of etcd 3.5 and older publish their names and client URLs, and the version of the cluster, in this way. All other
  /// requests would have changed the v2 store, which no longer exists.
  bool is_announcement() const;
  /// The same announcement as a request of today. It is empty if the value makes no sense.
  std::optional<etcdserverpb::InternalRaftRequest> translated() const;
};

/// The result is empty if the bytes are not such a request.
std::optional<LegacyRequest> read_legacy_request(base::BytesView data);

}  // namespace etcdpp::server
