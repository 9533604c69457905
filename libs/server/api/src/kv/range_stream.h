#pragma once

#include <memory>
#include <string>

#include <etcdpp/api/kv/range_answer.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/net/grpc_call.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// A KV/RangeStream in the order of keys. The size of the chunks follows etcd's rule. The last chunk has the header,
/// `more` and the count.
///
/// A large chunk is read while the client takes it, without blocking a compaction (RowProducer). Between chunks,
/// nothing is pinned. If a compaction passes the revision of the stream, the stream ends with ErrCompacted, as in etcd.
/// Otherwise, the client may take as long as it wants. Runs in its call's thread.
class RangeStream {
 public:
  /// The first chunk is read with `reader`, and the others at the same revision.
  static void start(RangeShared& shared, net::GrpcCall& call, const etcdserverpb::RangeRequest& request, PermittedReader reader,
                    HeaderWriter header);

 private:
  using Self = std::shared_ptr<RangeStream>;

  RangeStream(RangeShared& shared, net::GrpcCall& call, const etcdserverpb::RangeRequest& request, HeaderWriter header);
  /// Sends chunks until the client is behind, a long chunk is being sent, the stream ends, or there is an error.
  static void pump(const Self& self);
  base::Result<> begin_chunk(const Self& self, base::Result<mvcc::RangeReader> opened);
  /// Computes the length of the chunk in slices, one per turn, and sends the chunk.
  static void measure(const Self& self, mvcc::RangeCursor cursor);
  base::Result<> send_chunk(const Self& self, mvcc::RangeCursor cursor, const mvcc::RangeReader& reader);
  void end(const base::Error& error);
  void set_next(base::BytesView last_key);

  RangeShared& shared_;
  net::CallRef call_;
  const etcdserverpb::RangeRequest request_;
  const HeaderWriter header_;
  std::string next_key_;
  std::int64_t revision_;
  std::uint64_t store_ = 0;  // that of the first chunk (mvcc::View)
  std::int64_t chunk_keys_;
  std::int64_t sent_ = 0;
  std::int64_t header_revision_ = 0;
  bool measuring_ = false;
  bool producing_ = false;
  bool last_sent_ = false;
};

}  // namespace etcdpp::server
