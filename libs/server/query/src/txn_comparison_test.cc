#include <etcdpp/query/txn_comparison.h>

#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

#include "filled_store.h"

namespace etcdpp::server {

namespace {

using etcdserverpb::Compare;

Compare random_comparison(base::Random& random, std::int64_t revision) {
  Compare compare;
  compare.set_key("k/" + std::to_string(random.below(10)));
  compare.set_range_end(random.one_in(3) ? std::string(1, '\0') : "k/" + std::to_string(random.below(10)));
  compare.set_result(static_cast<Compare::CompareResult>(random.below(4)));
  compare.set_target(static_cast<Compare::CompareTarget>(random.below(5)));
  const auto number = random.one_in(2) ? revision + 1 : static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(revision)));
  switch (compare.target()) {
    case Compare::VERSION: compare.set_version(random.one_in(2) ? 1000 : 1); break;
    case Compare::CREATE: compare.set_create_revision(number); break;
    case Compare::MOD: compare.set_mod_revision(number); break;
    case Compare::VALUE: compare.set_value(random.one_in(2) ? "z" : "1"); break;
    default: compare.set_lease(static_cast<std::int64_t>(random.below(2))); break;
  }
  return compare;
}

}  // namespace

TEST_CASE("txn comparison: what was found out at an older revision changes no decision") {
  FilledStore filled;
  base::Random random(21);
  int held = 0, failed = 0;
  for (int round = 0; round < 1'500; ++round) {
    ComparisonMemo memo;
    const std::int64_t revision = filled.store->revision();
    const Compare compare = random_comparison(random, revision);
    TxnComparison before(compare, revision);
    std::optional<bool> outcome;
    while (!outcome) {
      const auto step = before.step(filled.reader(), 1 + random.below(200));
      REQUIRE(step);
      outcome = *step;
    }
    if (*outcome || before.failed_for()) memo.note(compare, {.revision = revision, .fails_for = before.failed_for()});
    for (auto n = random.below(4); n > 0; --n) {
      mvcc::WriteTxn txn(*filled.store);
      const std::string key = "k/" + std::to_string(random.below(800));
      if (random.one_in(3)) txn.delete_range(mvcc::KeyRange::of(key, random.one_in(20) ? "l" : ""));
      else txn.put(key, random.one_in(2) ? "1" : "zz", 0);
      txn.end();
      filled.publish();
    }
    const auto reader = filled.reader();
    const auto known = TxnComparison::holds(reader, compare, &memo), alone = TxnComparison::holds(reader, compare, nullptr);
    REQUIRE(known);
    REQUIRE(alone);
    REQUIRE_MESSAGE(*known == *alone, compare.ShortDebugString());
    ++(*alone ? held : failed);
  }
  CHECK(held > 100);
  CHECK(failed > 100);
}

}  // namespace etcdpp::server
