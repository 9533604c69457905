#include "read_job.h"

#include <algorithm>
#include <chrono>

#include <etcdpp/mvcc/key_range.h>
#include <etcdpp/query/range_selector.h>

namespace etcdpp::server {

namespace {

/// Counting skips the unchanged subtrees of the index, so it visits only a fraction of the keys.
constexpr std::uint64_t kCountedPerVisitedKey = 16;
/// Sorting by value reads each row from the database, which costs as much as visiting this many keys in the index.
constexpr std::uint64_t kVisitedKeysPerRow = 4;
/// A generous guess of the time to sort and send one key on a busy member.
constexpr base::Duration kTimePerVisitedKey = std::chrono::microseconds(3);

template <typename Request>
std::uint64_t current_keys_in(const mvcc::View& view, const Request& request) {
  if (request.range_end().empty()) return 1;
  const auto range = mvcc::KeyRange::of(request.key(), request.range_end());
  return static_cast<std::uint64_t>(view.index.count(range, view.revision));
}

std::uint64_t keys_visited_by(const mvcc::View& view, const etcdserverpb::RangeRequest& range) {
  const std::uint64_t keys = current_keys_in(view, range);
  if (range.count_only()) return keys / kCountedPerVisitedKey;
  if (range.sort_target() == etcdserverpb::RangeRequest::VALUE) return keys * kVisitedKeysPerRow;
  if (range.limit() <= 0 || RangeSelector::needed(range)) return keys;
  return std::min(keys, static_cast<std::uint64_t>(range.limit()) + keys / kCountedPerVisitedKey);
}

}  // namespace

std::uint64_t estimate_keys(const mvcc::View& view, const etcdserverpb::Compare& compare) {
  return current_keys_in(view, compare);
}

std::uint64_t estimate_keys(const mvcc::View& view, const etcdserverpb::TxnRequest& txn) {
  std::uint64_t keys = 0;
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    std::uint64_t in_branch = 0;
    for (const auto& op : *branch) {
      if (op.has_request_range()) in_branch += keys_visited_by(view, op.request_range());
      if (op.has_request_txn()) in_branch += estimate_keys(view, op.request_txn());
    }
    keys = std::max(keys, in_branch);
  }
  for (const auto& compare : txn.compare()) keys += estimate_keys(view, compare);
  return keys;
}

std::uint64_t estimate_keys(const mvcc::View& view, const UnreadAnswer& answer) {
  std::uint64_t keys = answer.parts.size();
  for (const AnswerPart& part : answer.parts) {
    if (part.request == nullptr) continue;
    keys += part.kind == AnswerPart::Kind::kRange
                ? keys_visited_by(view, static_cast<const etcdserverpb::RangeRequest&>(*part.request))
                : static_cast<std::uint64_t>(part.deleted);
  }
  return keys;
}

base::Instant late_time(const net::GrpcCall& call, std::uint64_t keys) {
  const auto deadline = call.deadline();
  if (!deadline) return base::Instant::max();
  const base::Duration quarter = (*deadline - call.started_at()) / 4;
  const base::Duration needed = kTimePerVisitedKey * static_cast<std::int64_t>(keys);
  return *deadline - std::max(quarter, std::min<base::Duration>(needed, 3 * quarter));
}

}  // namespace etcdpp::server
