#include <etcdpp/query/range_selector.h>

#include <algorithm>
#include <ctime>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/query/range_selection.h>

#include "filled_store.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

RangeResponse parsed(const std::string& bytes) {
  RangeResponse response;
  REQUIRE(response.ParseFromString(bytes));
  return response;
}

/// The expected answer by the definition: all rows in the order of keys, then the filters, the order and the limit.
RangeResponse model(const FilledStore& filled, const RangeRequest& request) {
  RangeRequest all;
  all.set_key(request.key());
  all.set_range_end(request.range_end());
  all.set_revision(request.revision());
  std::string bytes;
  const auto reader = filled.reader();
  append_selection(*select_range(reader, all), bytes);
  RangeResponse response = parsed(bytes);
  std::vector<mvccpb::KeyValue> kvs(response.kvs().begin(), response.kvs().end());
  const bool filtered = request.min_mod_revision() || request.max_mod_revision() || request.min_create_revision() || request.max_create_revision();
  const auto limit = static_cast<std::size_t>(request.limit());
  const bool late = request.sort_order() == RangeRequest::NONE && request.sort_target() != RangeRequest::KEY;
  if (late && !filtered && limit > 0 && kvs.size() > limit + 1) kvs.resize(limit + 1);
  std::erase_if(kvs, [&](const auto& kv) {
    return (request.min_mod_revision() && kv.mod_revision() < request.min_mod_revision()) ||
           (request.max_mod_revision() && kv.mod_revision() > request.max_mod_revision()) ||
           (request.min_create_revision() && kv.create_revision() < request.min_create_revision()) ||
           (request.max_create_revision() && kv.create_revision() > request.max_create_revision());
  });
  const auto sort = [&](auto key) {
    if (request.sort_order() == RangeRequest::DESCEND)
      std::ranges::stable_sort(kvs, [&](const auto& a, const auto& b) { return key(b) < key(a); });
    else
      std::ranges::stable_sort(kvs, [&](const auto& a, const auto& b) { return key(a) < key(b); });
  };
  switch (request.sort_target()) {
    case RangeRequest::KEY: sort([](const auto& kv) { return kv.key(); }); break;
    case RangeRequest::VERSION: sort([](const auto& kv) { return kv.version(); }); break;
    case RangeRequest::CREATE: sort([](const auto& kv) { return kv.create_revision(); }); break;
    case RangeRequest::MOD: sort([](const auto& kv) { return kv.mod_revision(); }); break;
    case RangeRequest::VALUE: sort([](const auto& kv) { return kv.value(); }); break;
    default: break;
  }
  response.clear_kvs();
  response.set_more(limit > 0 && kvs.size() > limit);
  if (response.more()) kvs.resize(limit);
  for (auto& kv : kvs) {
    if (request.keys_only()) kv.clear_value();
    *response.add_kvs() = kv;
  }
  return response;
}

/// The answer of the selector, in slices of random size, each with its own reader.
RangeResponse in_slices(const FilledStore& filled, const RangeRequest& request, base::Random& random) {
  const std::int64_t revision = *filled.reader().resolve(request.revision());
  RangeSelector selector(request, mvcc::behind(revision));
  const auto slice = [&] { return 1 + random.below(100); };
  while (!*selector.walk(filled.reader(), slice())) {
  }
  while (!*selector.arrange(filled.reader(), slice())) {
  }
  std::string bytes;
  while (!selector.done()) REQUIRE(selector.append_next(filled.reader(), bytes));
  CHECK(bytes.size() == static_cast<std::size_t>(selector.total_bytes()));
  RangeResponse response = parsed(bytes);
  response.set_more(selector.more());
  response.set_count(filled.reader().view().index.count(mvcc::KeyRange::of(request.key(), request.range_end()), revision));
  return response;
}

}  // namespace

TEST_CASE("range selector: any order, filter and limit gives in slices what the book says") {
  const FilledStore filled;
  base::Random random(1);
  int needed = 0;
  for (int i = 0; i < 400; ++i) {
    RangeRequest request;
    request.set_key("k/" + std::to_string(random.below(10)));
    request.set_range_end(random.one_in(3) ? std::string("\0", 1) : "k/7");
    if (random.one_in(5)) {
      request.set_key("k/" + std::to_string(random.below(800)));
      request.clear_range_end();
    }
    if (random.one_in(3)) request.set_revision(2 + static_cast<std::int64_t>(random.below(2000)));
    if (random.one_in(2)) request.set_limit(1 + static_cast<std::int64_t>(random.below(300)));
    if (random.one_in(4)) request.set_limit(1);
    request.set_sort_order(static_cast<RangeRequest::SortOrder>(random.below(3)));
    request.set_sort_target(static_cast<RangeRequest::SortTarget>(random.below(5)));
    request.set_keys_only(random.one_in(4));
    if (random.one_in(3)) request.set_min_mod_revision(static_cast<std::int64_t>(random.below(2500)));
    if (random.one_in(3)) request.set_max_create_revision(static_cast<std::int64_t>(random.below(2500)));
    if (!RangeSelector::needed(request)) continue;
    ++needed;
    const RangeResponse expected = model(filled, request);
    const RangeResponse got = in_slices(filled, request, random);
    REQUIRE_MESSAGE(got.SerializeAsString() == expected.SerializeAsString(), request.ShortDebugString());
    std::string whole;
    append_selection(*select_range(filled.reader(), request), whole);
    REQUIRE_MESSAGE(parsed(whole).SerializeAsString() == expected.SerializeAsString(), request.ShortDebugString());
  }
  CHECK(needed > 250);
}

TEST_CASE("range selector: long values that are equal, or nearly, are sorted without reading them again and again") {
  FilledStore filled;
  base::Random random(11);
  const std::string common(500, 'c');
  constexpr int kKeys = 20'000;
  mvcc::WriteTxn txn(*filled.store);
  for (int i = 0; i < kKeys; ++i) {
    // Some values are equal, some are prefixes of others, and some differ only after a long common beginning.
    std::string value = common;
    if (random.one_in(4)) value.resize(random.below(500));
    if (random.one_in(3)) value += common + std::to_string(random.below(1000));
    if (random.one_in(9)) value += std::string(random.below(12), '\0');
    txn.put("v/" + std::to_string(i), value, 0);
  }
  txn.end();
  filled.publish();
  const std::clock_t begin = std::clock();
  for (const auto order : {RangeRequest::ASCEND, RangeRequest::DESCEND}) {
    for (const std::int64_t limit : {0, 1, 700}) {
      RangeRequest request;
      request.set_key("v/");
      request.set_range_end("v0");
      request.set_sort_order(order);
      request.set_sort_target(RangeRequest::VALUE);
      request.set_limit(limit);
      REQUIRE(in_slices(filled, request, random).SerializeAsString() == model(filled, request).SerializeAsString());
    }
  }
  CHECK(std::clock() - begin < 120 * CLOCKS_PER_SEC);
}

TEST_CASE("range selector: plain ranges, counts and single keys do not need one") {
  RangeRequest request;
  request.set_key("a");
  CHECK_FALSE(RangeSelector::needed(request));
  request.set_range_end("b");
  request.set_keys_only(true);
  request.set_limit(3);
  request.set_sort_order(RangeRequest::ASCEND);
  CHECK_FALSE(RangeSelector::needed(request));
  request.set_sort_order(RangeRequest::DESCEND);
  CHECK(RangeSelector::needed(request));
  request.set_count_only(true);
  CHECK_FALSE(RangeSelector::needed(request));
}

}  // namespace etcdpp::server
