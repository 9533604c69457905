#include <etcdpp/query/long_answer.h>

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/query/range_selection.h>

#include "filled_store.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

std::string key(base::Random& random) { return "k/" + std::to_string(random.below(800)); }

RangeRequest random_range(base::Random& random) {
  RangeRequest range;
  range.set_key(random.one_in(2) ? "k/" : key(random));
  if (!random.one_in(4)) range.set_range_end("l");
  if (random.one_in(2)) range.set_limit(static_cast<std::int64_t>(random.below(40)));
  if (random.one_in(2)) range.set_sort_order(static_cast<RangeRequest::SortOrder>(random.below(3)));
  if (random.one_in(2)) range.set_sort_target(static_cast<RangeRequest::SortTarget>(random.below(5)));
  range.set_keys_only(random.one_in(4));
  range.set_count_only(random.one_in(6));
  if (random.one_in(4)) range.set_min_mod_revision(static_cast<std::int64_t>(random.below(3000)));
  return range;
}

/// Builds the whole answer in slices of random size, each with its own reader. Lists are sometimes dropped.
std::string sliced(const FilledStore& filled, UnreadAnswer unread, base::Random& random) {
  LongAnswer answer(std::move(unread));
  for (;;) {
    const auto measured = answer.measure(filled.reader(), random.below(200));
    REQUIRE(measured);
    if (*measured == LongAnswer::Measured::kWantsMemory) answer.allow_list();
    if (*measured == LongAnswer::Measured::kAll) break;
  }
  const std::uint64_t length = answer.length({});
  std::string whole, slice;
  while (!answer.done()) {
    slice.clear();
    REQUIRE(answer.append(filled.reader(), slice));
    whole += slice;
    if (random.one_in(2)) answer.trim_list();
    while (answer.list_pending()) REQUIRE(answer.choose(filled.reader(), 1 + random.below(300)));
  }
  CHECK(whole.size() == length);
  return whole;
}

}  // namespace

TEST_CASE("long answer: what a transaction's ranges saw in its middle is still there when it is over") {
  FilledStore filled;
  base::Random random(5);
  for (int round = 0; round < 150; ++round) {
    const auto request = std::make_shared<TxnRequest>();
    for (int i = 0; i < 12; ++i) {
      RequestOp& op = *request->add_success();
      if (random.one_in(3)) {
        op.mutable_request_put()->set_key(key(random) + (random.one_in(2) ? "/new" : ""));
        op.mutable_request_put()->set_prev_kv(true);
      } else if (random.one_in(6)) {
        op.mutable_request_delete_range()->set_key(key(random));
        op.mutable_request_delete_range()->set_range_end(random.one_in(2) ? "k/3" : "");
        op.mutable_request_delete_range()->set_prev_kv(true);
      } else {
        *op.mutable_request_range() = random_range(random);
      }
    }
    UnreadAnswer unread{.requests = request, .parts = {}, .pin = {}};
    unread.parts.push_back({.kind = AnswerPart::Kind::kTxn, .succeeded = true});
    TxnResponse expected;
    expected.set_succeeded(true);
    const bool nested = random.one_in(2);
    if (nested) unread.parts.push_back({.kind = AnswerPart::Kind::kTxn});
    TxnResponse& answers = nested ? *expected.add_responses()->mutable_response_txn() : expected;
    if (nested) answers.mutable_header();

    // The expected answer is read at the right moment, in the open transaction.
    mvcc::WriteTxn txn(*filled.store);
    unread.pin = filled.store->views().pins().pin(txn.begin_revision());
    for (const RequestOp& op : request->success()) {
      AnswerPart part{.before = txn.next_change()};
      auto& answer = *answers.add_responses();
      const auto rows = [&](const RangeRequest& range) {
        etcdserverpb::RangeResponse response;
        const auto reader = txn.reader();
        REQUIRE(reader);
        const auto selection = select_range(*reader, range);
        REQUIRE(selection);
        REQUIRE(fill_response(*selection, response));
        return response;
      };
      if (op.has_request_range()) {
        part.kind = AnswerPart::Kind::kRange;
        part.request = &op.request_range();
        *answer.mutable_response_range() = rows(op.request_range());
        answer.mutable_response_range()->mutable_header()->set_revision(txn.revision());
      } else if (op.has_request_put()) {
        part.kind = AnswerPart::Kind::kPut;
        part.request = &op.request_put();
        RangeRequest one;
        one.set_key(op.request_put().key());
        if (const auto previous = rows(one); previous.kvs_size() > 0) *answer.mutable_response_put()->mutable_prev_kv() = previous.kvs(0);
        txn.put(op.request_put().key(), "value " + std::to_string(round), 0);
        answer.mutable_response_put()->mutable_header()->set_revision(txn.revision());
      } else {
        const auto& deletion = op.request_delete_range();
        part.kind = AnswerPart::Kind::kDeleteRange;
        part.request = &deletion;
        RangeRequest range;
        range.set_key(deletion.key());
        range.set_range_end(deletion.range_end());
        *answer.mutable_response_delete_range()->mutable_prev_kvs() = rows(range).kvs();
        part.deleted = txn.delete_range(mvcc::KeyRange::of(deletion.key(), deletion.range_end()));
        answer.mutable_response_delete_range()->set_deleted(part.deleted);
        answer.mutable_response_delete_range()->mutable_header()->set_revision(txn.revision());
      }
      part.revision = txn.revision();
      unread.parts.push_back(part);
    }
    txn.end();
    filled.publish();
    for (std::size_t i = 0; i < (nested ? 2u : 1u); ++i) unread.parts[i].end = static_cast<std::uint32_t>(unread.parts.size());

    // Before the answer is read, the same keys are written again, and everything that is not pinned is compacted.
    mvcc::WriteTxn later(*filled.store);
    for (int i = 0; i < 20; ++i) later.put(key(random), "later", 0);
    later.delete_range(mvcc::KeyRange::of("k/5", "k/6"));
    later.end();
    filled.publish();
    const std::string whole = sliced(filled, std::move(unread), random);
    TxnResponse response;
    REQUIRE(response.ParseFromString(whole));
    REQUIRE_MESSAGE(response.SerializeAsString() == expected.SerializeAsString(), request->ShortDebugString());
  }
}

}  // namespace etcdpp::server
