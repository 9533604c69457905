#include "compare_ahead.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/query/txn_comparison.h>

namespace etcdpp::server {

namespace {

using etcdserverpb::Compare;
using etcdserverpb::TxnRequest;

constexpr std::int64_t kManyKeys = 1'000;
constexpr std::size_t kComparedAtOnce = 1'000;

/// Collects the comparisons of `txn` and all nested transactions.
void gather_comparisons(const mvcc::View& view, const TxnRequest& txn, std::vector<const Compare*>& out) {
  for (const Compare& compare : txn.compare())
    if (!compare.range_end().empty() && view.index.count(mvcc::KeyRange::of(compare.key(), compare.range_end()), view.revision) > kManyKeys)
      out.push_back(&compare);
  for (const auto* side : {&txn.success(), &txn.failure()})
    for (const auto& op : *side)
      if (op.has_request_txn()) gather_comparisons(view, op.request_txn(), out);
}

struct Ahead {
  TxnRequest txn;
  std::move_only_function<void()> then;
  std::int64_t revision = 0;
  std::optional<mvcc::Pin> pin;
  std::vector<const Compare*> left;
  std::optional<TxnComparison> comparison;
};

/// Returns true if there is more to do.
base::Result<bool> compare_slice(const Storage& storage, Ahead& at) {
  if (at.left.empty()) return false;
  ETCDPP_ASSIGN(const mvcc::RangeReader reader, mvcc::RangeReader::open(storage.views()));
  ETCDPP_TRY(reader.check(*at.pin));
  const Compare& compare = *at.left.back();
  if (!at.comparison) at.comparison.emplace(compare, at.revision);
  ETCDPP_ASSIGN(const std::optional<bool> held, at.comparison->step(reader, kComparedAtOnce));
  if (!held) return true;
  // If a comparison was false because there is no key at all, this says nothing about later revisions.
  if (*held || at.comparison->failed_for()) storage.comparisons().note(compare, {.revision = at.revision, .fails_for = at.comparison->failed_for()});
  at.comparison.reset();
  at.left.pop_back();
  return true;
}

}  // namespace

bool compares_much(const mvcc::View& view, const TxnRequest& txn) {
  std::vector<const Compare*> many;
  gather_comparisons(view, txn, many);
  return !many.empty();
}

bool compare_ahead(RangeShared& shared, net::Executor& home, TxnRequest txn, std::move_only_function<void()> then) {
  const auto at = std::make_shared<Ahead>();
  at->txn = std::move(txn);
  at->then = std::move(then);
  const mvcc::Views& views = shared.storage.views();
  while (!at->pin) at->pin = views.hold(at->revision = views.revision());
  gather_comparisons(*views.current(), at->txn, at->left);
  return shared.readers.run_in_slices([&shared, &home, at] {
    const auto more = compare_slice(shared.storage, *at);
    if (more && *more) return true;
    // If a comparison could not be evaluated, apply does it.
    home.post([at] { at->then(); });
    return false;
  });
}

}  // namespace etcdpp::server
