#include "compare_ahead.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/api/usage/waits.h>
#include <etcdpp/query/txn_comparison.h>

#include "read_job.h"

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

struct Ahead final : LongRead, std::enable_shared_from_this<Ahead> {
  Ahead(const Storage& of_member, net::CallRef waiting) : storage(of_member), home(waiting->executor()), call(std::move(waiting)) {}

  bool run_slice() override;
  void on_dropped() override { return_home(); }
  void return_home();

  const Storage& storage;
  net::Executor& home;
  net::CallRef call;
  TxnRequest txn;
  std::move_only_function<void(net::CallRef)> then;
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

bool Ahead::run_slice() {
  const auto more = compare_slice(storage, *this);
  if (more && *more) return true;
  // If a comparison could not be evaluated, apply does it.
  return_home();
  return false;
}

void Ahead::return_home() {
  home.post([at = shared_from_this()] {
    if (at->waited > base::Duration::zero()) count_wait(*at->call, at->waited);
    if (!at->call->done()) at->then(std::move(at->call));
  });
}

}  // namespace

bool compares_much(const mvcc::View& view, const TxnRequest& txn) {
  std::vector<const Compare*> many;
  gather_comparisons(view, txn, many);
  return !many.empty();
}

void compare_ahead(RangeShared& shared, net::CallRef call, TxnRequest txn, std::move_only_function<void(net::CallRef)> then) {
  const auto at = std::make_shared<Ahead>(shared.storage, std::move(call));
  at->txn = std::move(txn);
  at->then = std::move(then);
  const mvcc::Views& views = shared.storage.views();
  while (!at->pin) at->pin = views.hold(at->revision = views.revision());
  const mvcc::ViewRef view = views.current();
  gather_comparisons(*view, at->txn, at->left);
  std::uint64_t keys = 0;
  for (const Compare* compare : at->left) keys += estimate_keys(*view, *compare);
  at->call->set_on_cancelled([weak = at->weak_from_this()](net::CancelReason) {
    if (const auto read = weak.lock()) read->cancelled = true;
  });
  shared.readers.submit({.read = at, .connection = at->call->connection_id(), .keys = keys, .late_at = late_time(*at->call, keys)});
}

}  // namespace etcdpp::server
