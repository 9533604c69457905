#pragma once

#include <cstdint>
#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::proto {

/// A request to the v2 store of etcd 3.5 and older, as their WALs contain it. It borrows from the bytes of the entry.
struct V2Request {
  enum class Kind {
    kNoChange,      ///< QGET, which /health proposes with --enable-v2, and SYNC, which only expires v2 keys.
    kAnnouncement,  ///< A member publishes its name and client URLs, or the leader the cluster version.
    kWrite,         ///< Anything else, including a malformed request, whose method is then empty.
  };
  Kind kind = Kind::kWrite;
  std::uint64_t id = 0;
  base::BytesView method{};
  base::BytesView path{};
  base::BytesView value{};
  /// The encoded request: the whole entry, or its field 2.
  base::BytesView encoded{};
};

/// Returns the v2 request in the data of a normal entry, or nothing for any other entry. Ask this before you decode an
/// entry as an InternalRaftRequest, because some v2 requests are valid encodings of a put.
std::optional<V2Request> find_v2_request(base::BytesView data);

/// Whether the entry is a health probe or a SYNC, which releases up to 0.3.0 applied as a put of the empty key.
bool is_v2_probe(const raft::Entry& entry);

}  // namespace etcdpp::proto
