#include "write_conflicts.h"

#include <ctime>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

namespace etcdpp::server {

namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;

/// A slow implementation for comparison. It works level by level, as in the description of etcd's rule, and compares
/// each put with each deletion.
struct Written {
  std::set<std::string> puts;
  std::vector<const etcdserverpb::DeleteRangeRequest*> deletions;
  bool clash = false;

  bool deletes(const std::string& key) const {
    for (const auto* d : deletions)
      if (d->range_end().empty() ? key == d->key() : key >= d->key() && key < d->range_end()) return true;
    return false;
  }
};

Written by_the_book(const RequestOps& operations) {
  Written all;
  for (const RequestOp& op : operations)
    if (op.has_request_delete_range()) all.deletions.push_back(&op.request_delete_range());
  for (const RequestOp& op : operations) {
    if (!op.has_request_txn()) continue;
    const Written then = by_the_book(op.request_txn().success()), otherwise = by_the_book(op.request_txn().failure());
    all.clash |= then.clash || otherwise.clash;
    for (const auto& key : then.puts) all.clash |= !all.puts.insert(key).second || all.deletes(key);
    for (const auto& key : otherwise.puts) all.clash |= (!all.puts.insert(key).second && !then.puts.contains(key)) || all.deletes(key);
    for (const Written* branch : {&then, &otherwise}) all.deletions.insert(all.deletions.end(), branch->deletions.begin(), branch->deletions.end());
  }
  for (const RequestOp& op : operations)
    if (op.has_request_put()) all.clash |= !all.puts.insert(op.request_put().key()).second || all.deletes(op.request_put().key());
  return all;
}

std::string key(base::Random& random, unsigned keys) { return "k" + std::to_string(random.below(keys)); }

void fill(RequestOps& operations, base::Random& random, unsigned keys, int depth) {
  for (auto n = random.below(4); n > 0; --n) {
    RequestOp& op = *operations.Add();
    if (depth > 0 && random.one_in(2)) {
      fill(*op.mutable_request_txn()->mutable_success(), random, keys, depth - 1);
      fill(*op.mutable_request_txn()->mutable_failure(), random, keys, depth - 1);
    } else if (random.one_in(3)) {
      auto& deletion = *op.mutable_request_delete_range();
      deletion.set_key(key(random, keys));
      if (random.one_in(3)) deletion.set_range_end(random.one_in(4) ? std::string(1, '\0') : key(random, keys));
    } else {
      op.mutable_request_put()->set_key(key(random, keys));
    }
  }
}

}  // namespace

TEST_CASE("write conflicts: random transactions get the verdict that comparing everything gives") {
  base::Random random(3);
  int clashes = 0, fine = 0;
  for (int i = 0; i < 60'000; ++i) {
    TxnRequest txn;
    fill(*txn.mutable_success(), random, 4u << random.below(8), static_cast<int>(random.below(5)));
    const bool expected = by_the_book(txn.success()).clash;
    REQUIRE_MESSAGE(writes_a_key_twice(txn.success()) == expected, txn.ShortDebugString());
    ++(expected ? clashes : fine);
  }
  CHECK(clashes > 5'000);
  CHECK(fine > 5'000);
}

TEST_CASE("write conflicts: a hundred thousand operations within one another take no time") {
  // Each level deletes in one branch what the other branch contains. That is not a conflict.
  TxnRequest txn;
  TxnRequest* at = &txn;
  for (int level = 0; level < 60; ++level) {
    auto& deletion = *at->add_success()->mutable_request_delete_range();
    deletion.set_key("d");
    deletion.set_range_end("e");
    at = at->add_failure()->mutable_request_txn();
  }
  for (int i = 0; i < 50'000; ++i) {
    TxnRequest& pair = *at->add_success()->mutable_request_txn();
    pair.add_success()->mutable_request_put()->set_key("d" + std::to_string(i));
    pair.add_failure()->mutable_request_delete_range()->set_key("f" + std::to_string(i));
  }
  const std::clock_t begin = std::clock();
  CHECK_FALSE(writes_a_key_twice(txn.failure()));
  // Comparing each put with each deletion takes a minute of processor time. The limit leaves time for sanitizers.
  CHECK(std::clock() - begin < 5 * CLOCKS_PER_SEC);
}

}  // namespace etcdpp::server
