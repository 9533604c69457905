#include <etcdpp/api/kv/range_answer.h>

#include <chrono>
#include <limits>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/api/kv/row_producer.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/query/range_selection.h>
#include <etcdpp/query/range_selector.h>
#include <etcdpp/state/failure.h>

#include "long_reply.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::RangeRequest;

/// This many keys are selected without a pause, although their values may have to be read.
constexpr std::int64_t kFewKeys = 1'000;
/// Once a turn of an I/O thread has taken this long, it selects only kFewKeysWhenBusy. Otherwise, a thousand such
/// requests that arrive together would keep it from its other clients.
constexpr base::Duration kBusyTurn = std::chrono::milliseconds(5);
constexpr std::int64_t kFewKeysWhenBusy = 100;
/// Answers below this size are made in one piece.
constexpr std::int64_t kWorthStreaming = 64 * 1024;

void refuse(const Basics& basics, net::GrpcCall& call, const RangeReply& reply, const base::Error& error) {
  count_range(basics, reply, false);
  refuse_range(basics, call, error);
}

void send_measured(RangeShared& shared, net::GrpcCall& call, mvcc::RangeCursor cursor, const mvcc::RangeReader& reader,
                   const RangeReply& reply) {
  count_range(shared.basics, reply, true);
  call.set_item_count(cursor.answer().count);
  std::string head, tail;
  reply.header(cursor.answer().current_revision, head);
  append_range_end(cursor.answer().more, cursor.answer().count, tail);
  const std::uint64_t length = head.size() + static_cast<std::uint64_t>(cursor.total_bytes()) + tail.size();
  cursor.prefetch_rows();
  if (cursor.total_bytes() < kWorthStreaming) {
    std::vector<mvcc::RangeRow> rows;
    const auto read = cursor.next(reader, std::numeric_limits<std::size_t>::max(), std::numeric_limits<std::size_t>::max(), rows);
    if (!read) return refuse_range(shared.basics, call, read.error());
    for (const mvcc::RangeRow& row : rows) append_row(row, head);
    if (cursor.done()) return call.reply(std::move(head) + tail);
  }
  call.send_large(length, std::make_unique<CursorProducer>(shared.rows(), call, RowProducer::Answer::kWhole, std::move(cursor),
                                                           std::move(head), std::move(tail)));
  call.finish(net::StatusCode::kOk);
}

/// Answers a range that would occupy this thread for too long. The `reader` thread continues, at the revision that
/// `cursor` has pinned.
void answer_at_length(RangeShared& shared, net::GrpcCall& call, const RangeRequest& request, const mvcc::RangeCursor& cursor, const RangeReply& reply) {
  const mvcc::RangeAnswer& answer = cursor.answer();
  LongReply::start(shared, call, unread_range(request, answer.revision, answer.current_revision, cursor.pin_again()),
                   {.header = reply.header, .as_chunk = reply.as_chunk, .count = [&basics = shared.basics, reply](bool success) { count_range(basics, reply, success); }});
}

}  // namespace

std::string chunk_frame(std::uint64_t range_bytes) {
  std::string head("\x0a", 1);  // RangeStreamResponse.range_response
  proto::append_varint(range_bytes, head);
  return head;
}

void count_range(const Basics& basics, const RangeTimes& times, bool success) {
  basics.metrics.range_reads.observe(RequestKind::kRange, success, times.ended - times.begun);
  basics.metrics.requests.observe(RequestKind::kRange, success, times.ended - times.asked);
}

void count_range(const Basics& basics, const RangeReply& reply, bool success) {
  count_range(basics, {.asked = reply.asked, .begun = reply.begun, .ended = basics.clock.now()}, success);
}

void refuse_range(const Basics& basics, net::GrpcCall& call, const base::Error& error) {
  basics.failure.note_failed_read(error);
  call.finish(status_of(error));
}

void answer_in_key_order(RangeShared& shared, net::GrpcCall& call, const RangeRequest& request, PermittedReader& reader,
                         const RangeReply& reply) {
  mvcc::RangeCursor cursor(mvcc::KeyRange::of(request.key(), request.range_end()), range_options(request),
                           mvcc::RangeCursor::Hold::kPin);
  const auto started = cursor.start(shared.storage.views(), reader);
  if (!started) return refuse(shared.basics, call, reply, started.error());
  const auto measured = cursor.measure(reader, kKeysPerSlice);
  if (!measured) return refuse(shared.basics, call, reply, measured.error());
  if (*measured) return send_measured(shared, call, std::move(cursor), reader, reply);
  answer_at_length(shared, call, request, cursor, reply);
}

void answer_selected(RangeShared& shared, net::GrpcCall& call, const RangeRequest& request, PermittedReader& reader,
                     const RangeReply& reply) {
  // The cursor only counts. It determines the revision, and pins it.
  mvcc::RangeOptions options;
  options.revision = request.revision();
  options.count_only = true;
  mvcc::RangeCursor cursor(mvcc::KeyRange::of(request.key(), request.range_end()), options, mvcc::RangeCursor::Hold::kPin);
  const auto started = cursor.start(shared.storage.views(), reader);
  if (!started) return refuse(shared.basics, call, reply, started.error());
  const auto counted = cursor.measure(reader, kKeysPerSlice);
  if (!counted) return refuse(shared.basics, call, reply, counted.error());
  const net::IoThread& thread = *shared.threads.at(&call.executor());
  const bool busy = thread.clock().now() - thread.now() > kBusyTurn;
  if (!*counted || cursor.answer().count > (busy ? kFewKeysWhenBusy : kFewKeys)) return answer_at_length(shared, call, request, cursor, reply);

  RangeSelector selector(request, mvcc::behind(cursor.answer().revision));
  const auto chosen = selector.choose_all(reader);
  if (!chosen) return refuse(shared.basics, call, reply, chosen.error());
  if (selector.total_bytes() >= kWorthStreaming) return answer_at_length(shared, call, request, cursor, reply);
  std::string bytes;
  reply.header(cursor.answer().current_revision, bytes);
  while (!selector.done()) {
    if (const auto added = selector.append_next_if_cached(reader, bytes); !added) return refuse(shared.basics, call, reply, added.error());
    if (selector.waits_for_disk()) return answer_at_length(shared, call, request, cursor, reply);
  }
  append_range_end(selector.more(), cursor.answer().count, bytes);
  count_range(shared.basics, reply, true);
  call.set_item_count(cursor.answer().count);
  call.reply(reply.as_chunk ? chunk_frame(bytes.size()) + bytes : std::move(bytes));
}

}  // namespace etcdpp::server
