#pragma once

#include <functional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

/// Decodes the data of committed entries into requests.
///
/// Every member must apply every committed entry. So this accepts everything that the API of any member accepts: all
/// that Go's protobuf decodes (proto/foreign_message.h), including unknown fields of any depth, and 5,000 nested
/// transactions, which an etcd with a large --max-txn-ops may commit.
///
/// Threads: one at a time. Memory: none is kept between calls.
class EntryDecoder {
 public:
  using Use = std::function<void(const etcdserverpb::InternalRaftRequest&)>;

  /// Calls `use` once with the request, which exists only during that call. If the request is nested more deeply than
  /// clients of etcdpp may nest it, the call happens in a thread with a larger stack, while this one waits. In the case
  /// of an error, `use` was not called: kMalformedEntry if the data is not a request, kNoStack if the system refuses
  /// the thread.
  ///
  /// Of the requests of etcd's v2 API, an announcement is translated, a write is an error, and the others succeed
  /// without a call of `use`.
  base::Result<> decode(base::BytesView data, const Use& use);

 private:
  base::Result<> decode_unusual(base::BytesView data, const Use& use);
};

}  // namespace etcdpp::server
