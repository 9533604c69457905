#include "range_stream.h"

#include <algorithm>
#include <limits>

#include <etcdpp/api/kv/row_producer.h>
#include <etcdpp/query/range_selection.h>

namespace etcdpp::server {

namespace {

constexpr std::int64_t kFirstChunkKeys = 10;
/// At most this many bytes of chunks wait for the client. The next chunk is made when the client has taken everything.
/// The number is small, because clients may open many streams and never read them.
constexpr std::size_t kSendHighWater = 32 * 1024;
/// Chunks below this size are made in one piece.
constexpr std::size_t kWorthProducing = 32 * 1024;

}  // namespace

RangeStream::RangeStream(RangeShared& shared, net::GrpcCall& call, const etcdserverpb::RangeRequest& request, HeaderWriter header)
    : shared_(shared),
      call_(call.ref()),
      request_(request),
      header_(std::move(header)),
      next_key_(request.key()),
      revision_(request.revision()),
      chunk_keys_(request.limit() > 0 ? std::min(kFirstChunkKeys, request.limit()) : kFirstChunkKeys) {}

void RangeStream::start(RangeShared& shared, net::GrpcCall& call, const etcdserverpb::RangeRequest& request, PermittedReader reader,
                        HeaderWriter header) {
  const Self self(new RangeStream(shared, call, request, std::move(header)));
  // The call and the stream keep each other alive until one of them ends.
  call.set_on_writable(0, [self] {
    self->producing_ = false;
    pump(self);
  });
  call.set_on_cancelled([self](net::CancelReason) { self->call_.reset(); });
  if (const auto begun = self->begin_chunk(self, mvcc::RangeReader(std::move(reader))); !begun) return self->end(begun.error());
  pump(self);
}

void RangeStream::end(const base::Error& error) {
  refuse_range(shared_.basics, *call_, error);
  call_.reset();
}

void RangeStream::pump(const Self& self) {
  // The call is finished only now, because a finished call ends when its client takes nothing for a while.
  if (self->last_sent_ && self->call_ && self->call_->pending_send_bytes() == 0) self->call_->finish(net::StatusCode::kOk);
  while (self->call_ && !self->call_->done() && !self->measuring_ && !self->producing_ && !self->last_sent_ &&
         self->call_->pending_send_bytes() < kSendHighWater)
    if (const auto begun = self->begin_chunk(self, mvcc::RangeReader::open(self->shared_.storage.views())); !begun) self->end(begun.error());
  if (self->call_ && self->call_->done()) self->call_.reset();
}

base::Result<> RangeStream::begin_chunk(const Self& self, base::Result<mvcc::RangeReader> opened) {
  ETCDPP_ASSIGN(mvcc::RangeReader reader, std::move(opened));
  mvcc::RangeOptions options;
  options.revision = revision_;
  options.count_only = request_.count_only();
  options.keys_only = request_.keys_only();
  // As in etcd, a negative limit means a single chunk.
  options.limit = request_.limit() > 0 ? std::min(chunk_keys_, request_.limit() - sent_) : request_.limit() < 0 ? 0 : chunk_keys_;
  mvcc::RangeCursor cursor(mvcc::KeyRange::of(next_key_, request_.range_end()), options, mvcc::RangeCursor::Hold::kPin);
  ETCDPP_TRY(cursor.start(shared_.storage.views(), reader));
  // All chunks come from one store.
  if (store_ != 0 && store_ != reader.view().store) return base::Error(mvcc::Errc::kReplaced);
  store_ = reader.view().store;
  shared_.basics.metrics.ranges.add();
  ETCDPP_ASSIGN(const bool measured, cursor.measure(reader, kKeysPerSlice));
  if (measured) return send_chunk(self, std::move(cursor), reader);
  measuring_ = true;
  measure(self, std::move(cursor));
  return {};
}

void RangeStream::measure(const Self& self, mvcc::RangeCursor cursor) {
  self->call_->executor().post([self, cursor = std::move(cursor)]() mutable {
    if (!self->call_ || self->call_->done()) return self->call_.reset();
    const auto reader = mvcc::RangeReader::open(self->shared_.storage.views());
    const auto measured = reader ? cursor.measure(*reader, kKeysPerSlice) : base::Result<bool>(reader.error());
    if (!measured) return self->end(measured.error());
    if (!*measured) return measure(self, std::move(cursor));
    self->measuring_ = false;
    if (const auto sent = self->send_chunk(self, std::move(cursor), *reader); !sent) return self->end(sent.error());
    pump(self);
  });
}

void RangeStream::set_next(base::BytesView last_key) {
  next_key_ = last_key;
  next_key_ += '\0';
}

base::Result<> RangeStream::send_chunk(const Self& self, mvcc::RangeCursor cursor, const mvcc::RangeReader& reader) {
  const mvcc::RangeAnswer answer = cursor.answer();
  if (sent_ == 0) {
    header_revision_ = answer.current_revision;
    if (revision_ == 0) revision_ = answer.current_revision;
  }
  const std::int64_t total = sent_ + answer.count;
  sent_ += cursor.rows_left();
  call_->set_item_count(sent_);
  const bool last = request_.count_only() || !answer.more || (request_.limit() > 0 && sent_ >= request_.limit());

  std::string head, tail;
  if (last) {
    header_(header_revision_, head);
    append_range_end(!request_.count_only() && answer.more, total, tail);
  }
  const std::uint64_t size = head.size() + static_cast<std::uint64_t>(cursor.total_bytes()) + tail.size();
  const std::uint64_t most = shared_.basics.config.max_request_bytes;
  if (size < most / 2) chunk_keys_ *= 2;
  else if (size > 2 * most) chunk_keys_ = std::max<std::int64_t>(1, chunk_keys_ / 2);

  std::string message = chunk_frame(size) + head;
  const std::uint64_t length = size + message.size() - head.size();
  cursor.prefetch_rows();
  if (size < kWorthProducing) {
    std::vector<mvcc::RangeRow> rows;
    ETCDPP_TRY(cursor.next(reader, std::numeric_limits<std::size_t>::max(), std::numeric_limits<std::size_t>::max(), rows));
    for (const mvcc::RangeRow& row : rows) append_row(row, message);
    if (!rows.empty()) set_next(rows.back().state.key);
  }
  if (cursor.done()) {
    call_->send_message(std::move(message) + tail);
  } else {
    producing_ = true;
    call_->send_large(length, std::make_unique<CursorProducer>(shared_.rows(), *call_, RowProducer::Answer::kChunk, std::move(cursor),
                                                               std::move(message), std::move(tail),
                                                               [self](base::BytesView last_key) { self->set_next(last_key); }));
  }
  last_sent_ = last;
  return {};
}

}  // namespace etcdpp::server
