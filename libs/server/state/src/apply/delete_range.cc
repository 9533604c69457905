#include <etcdpp/query/long_answer.h>
#include <etcdpp/query/range_selection.h>
#include <etcdpp/query/read_allowance.h>

#include "requests.h"

namespace etcdpp::server {

namespace {

base::Result<> add_previous_rows(const mvcc::WriteTxn& txn, const mvcc::KeyRange& range, etcdserverpb::DeleteRangeResponse& response) {
  ETCDPP_ASSIGN(const mvcc::RangeReader reader, txn.reader());
  std::vector<mvcc::RangeRow> rows;
  ETCDPP_TRY(reader.range(range, {}, rows));
  for (const mvcc::RangeRow& row : rows)
    if (!response.add_prev_kvs()->ParseFromArray(row.key_value.data(), static_cast<int>(row.key_value.size())))
      return base::Error(mvcc::Errc::kBadRow, "previous row is no KeyValue message");
  return {};
}

}  // namespace

base::Result<std::int64_t> delete_in_txn(ApplyState& state, mvcc::WriteTxn& txn, const etcdserverpb::DeleteRangeRequest& request,
                                         etcdserverpb::DeleteRangeResponse* response) {
  const auto range = mvcc::KeyRange::of(request.key(), request.range_end());
  if (request.prev_kv()) ++state.done.ranges;
  if (response && request.prev_kv()) ETCDPP_TRY(read_for_answer(state, add_previous_rows(txn, range, *response)));
  ++state.done.deletes;
  const std::int64_t deleted = txn.delete_range(range);
  if (response) {
    response->set_deleted(deleted);
    response->mutable_header()->set_revision(txn.revision());
  }
  return deleted;
}

base::Result<ResponseMessage> apply_delete_range(ApplyState& state, const etcdserverpb::DeleteRangeRequest& request, bool answered) {
  const bool later = answered && !ReadAllowance(state.store.applied_index(), state.store.revision()).covers(request);
  auto response = std::make_unique<etcdserverpb::DeleteRangeResponse>();
  mvcc::WriteTxn txn(state.store);
  const mvcc::Revision before = txn.next_change();
  const auto done = delete_in_txn(state, txn, request, answered && !later ? response.get() : nullptr);
  const std::int64_t revision = txn.end();
  if (!done) return half_done(done.error());
  if (!later) return ResponseMessage(std::move(response));
  const auto kept = std::make_shared<const etcdserverpb::DeleteRangeRequest>(request);
  ResponseMessage unread;
  unread.unread = std::make_shared<UnreadAnswer>();
  unread.unread->requests = kept;
  unread.unread->parts.push_back({.kind = AnswerPart::Kind::kDeleteRange, .request = kept.get(), .before = before, .revision = revision, .deleted = *done});
  unread.unread->pin = state.store.views().pins().pin(txn.begin_revision());
  return unread;
}

base::Result<> read_range(const base::Result<mvcc::RangeReader>& reader, const etcdserverpb::RangeRequest& request, etcdserverpb::RangeResponse& response) {
  if (!reader) return reader.error();
  ETCDPP_ASSIGN(const RangeSelection selection, select_range(*reader, request));
  return fill_response(selection, response);
}

base::Result<ResponseMessage> apply_range(ApplyState& state, const etcdserverpb::RangeRequest& request) {
  auto response = std::make_unique<etcdserverpb::RangeResponse>();
  ETCDPP_TRY(read_for_answer(state, read_range(state.store.applied_reader(), request, *response)));
  ++state.done.ranges;
  return ResponseMessage(std::move(response));
}

}  // namespace etcdpp::server
