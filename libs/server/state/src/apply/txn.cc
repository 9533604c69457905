#include <algorithm>

#include <etcdpp/query/long_answer.h>
#include <etcdpp/query/range_selection.h>
#include <etcdpp/query/read_allowance.h>
#include <etcdpp/query/read_only_txn.h>
#include <etcdpp/query/txn_comparison.h>

#include "requests.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

base::Result<> check_path(ApplyState& state, const TxnRequest& txn, Path::const_iterator& choice) {
  for (const RequestOp& op : branch(txn, *choice++)) {
    if (op.has_request_range()) {
      ETCDPP_TRY(check_range_revision(op.request_range().revision(), state.store.revision(), state.store.compact_revision()));
    } else if (op.has_request_put()) {
      ETCDPP_TRY(check_put(state, op.request_put()));
    } else if (op.has_request_txn()) {
      ETCDPP_TRY(check_path(state, op.request_txn(), choice));
    }
  }
  return {};
}

/// Runs the operations of the chosen path in order, and answers those that only write or read little.
base::Result<> run_path(ApplyState& state, mvcc::WriteTxn& write, const TxnRequest& txn, Path::const_iterator& choice,
                        TxnResponse& response) {
  const bool succeeded = *choice++;
  response.set_succeeded(succeeded);
  for (const RequestOp& op : branch(txn, succeeded)) {
    ResponseOp& answer = *response.add_responses();
    switch (op.request_case()) {
      case RequestOp::kRequestRange: {
        auto& range = *answer.mutable_response_range();
        ++state.done.ranges;
        ETCDPP_TRY(read_for_answer(state, read_range(write.reader(), op.request_range(), range)));
        range.mutable_header()->set_revision(write.revision());
        break;
      }
      case RequestOp::kRequestPut:
        ETCDPP_TRY(put_in_txn(state, write, op.request_put(), answer.mutable_response_put()));
        break;
      case RequestOp::kRequestDeleteRange:
        ETCDPP_TRY(delete_in_txn(state, write, op.request_delete_range(), answer.mutable_response_delete_range()));
        break;
      case RequestOp::kRequestTxn: {
        auto& nested = *answer.mutable_response_txn();
        nested.mutable_header();
        ETCDPP_TRY(run_path(state, write, op.request_txn(), choice, nested));
        break;
      }
      case RequestOp::REQUEST_NOT_SET: break;
    }
  }
  return {};
}

/// The same, but without reads for the answer. It notes what must be read, and at which point of the transaction. If
/// `parts` is null, nobody needs the answer.
base::Result<> write_path(ApplyState& state, mvcc::WriteTxn& write, const TxnRequest& txn, Path::const_iterator& choice,
                          std::vector<AnswerPart>* parts) {
  const std::size_t at = parts ? parts->size() : 0;
  const bool succeeded = *choice++;
  if (parts) parts->push_back({.kind = AnswerPart::Kind::kTxn, .succeeded = succeeded});
  for (const RequestOp& op : branch(txn, succeeded)) {
    AnswerPart part{.before = write.next_change()};
    switch (op.request_case()) {
      case RequestOp::kRequestRange:
        part.kind = AnswerPart::Kind::kRange;
        part.request = &op.request_range();
        if (op.request_range().revision() > 0) part.before = mvcc::behind(op.request_range().revision());
        if (parts) ++state.done.ranges;
        break;
      case RequestOp::kRequestPut:
        part.kind = AnswerPart::Kind::kPut;
        if (op.request_put().prev_kv()) part.request = &op.request_put();
        ETCDPP_TRY(put_in_txn(state, write, op.request_put(), nullptr));
        break;
      case RequestOp::kRequestDeleteRange: {
        part.kind = AnswerPart::Kind::kDeleteRange;
        if (op.request_delete_range().prev_kv()) part.request = &op.request_delete_range();
        ETCDPP_ASSIGN(part.deleted, delete_in_txn(state, write, op.request_delete_range(), nullptr));
        break;
      }
      case RequestOp::kRequestTxn: ETCDPP_TRY(write_path(state, write, op.request_txn(), choice, parts)); continue;
      case RequestOp::REQUEST_NOT_SET: break;
    }
    part.revision = write.revision();
    if (parts) parts->push_back(part);
  }
  if (parts) (*parts)[at].end = static_cast<std::uint32_t>(parts->size());
  return {};
}

/// The later reader needs its own copy of the request, because the entry is released. It also needs the history back to
/// the revisions that it reads.
base::Result<ResponseMessage> write_now_and_read_later(ApplyState& state, const TxnRequest& request, const Path& path) {
  const auto kept = std::make_shared<const TxnRequest>(request);
  auto unread = std::make_shared<UnreadAnswer>();
  unread->requests = kept;
  mvcc::WriteTxn write(state.store);
  Path::const_iterator choice = path.begin();
  const auto done = write_path(state, write, *kept, choice, &unread->parts);
  const std::int64_t revision = write.end();
  if (!done) return half_done(done.error());
  std::int64_t oldest = write.begin_revision();
  for (const AnswerPart& part : unread->parts)
    if (part.request) oldest = std::min(oldest, part.before.main - 1);
  unread->pin = state.store.views().pins().pin(oldest);
  unread->parts.front().revision = revision;
  ResponseMessage response;
  response.unread = std::move(unread);
  return response;
}

}  // namespace

base::Result<ResponseMessage> apply_txn(ApplyState& state, const TxnRequest& request, bool answered) {
  Path path;
  {
    ETCDPP_ASSIGN(const mvcc::RangeReader reader, state.store.applied_reader());
    ETCDPP_TRY(choose_path(reader, request, &state.comparisons, path));
  }
  Path::const_iterator choice = path.begin();
  ETCDPP_TRY(check_path(state, request, choice));
  if (answered && !ReadAllowance(state.store.applied_index(), state.store.revision()).covers(request))
    return write_now_and_read_later(state, request, path);

  auto response = std::make_unique<TxnResponse>();
  mvcc::WriteTxn write(state.store);
  choice = path.begin();
  const auto done = answered ? run_path(state, write, request, choice, *response) : write_path(state, write, request, choice, nullptr);
  const std::int64_t revision = write.end();
  if (!done) return half_done(done.error());
  response->mutable_header()->set_revision(revision);
  return ResponseMessage(std::move(response));
}

}  // namespace etcdpp::server
