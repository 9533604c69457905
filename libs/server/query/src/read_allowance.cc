#include <etcdpp/query/read_allowance.h>

#include <etcdpp/mvcc/key_range.h>
#include <etcdpp/query/range_selector.h>

namespace etcdpp::server {

namespace {

/// If the row of a key must be read to sort or compare it, it costs as much as this many keys of the index.
constexpr std::int64_t kKeysPerRow = 4;
/// This many rows are read without checking their length.
constexpr std::int64_t kUnseenRows = 4;
/// The cost of counting, which does not depend on the number of keys.
constexpr std::int64_t kKeysPerCount = 20;

}  // namespace

bool ReadAllowance::take(std::int64_t keys, std::int64_t bytes) {
  keys_ -= keys;
  bytes_ -= bytes;
  return keys_ >= 0 && bytes_ >= 0;
}

bool ReadAllowance::covers_key(base::BytesView key) {
  if (unseen_keys_ > 0) return --unseen_keys_, take(1, 0);
  const auto state = index_.get(key, revision_);
  return take(kKeysPerRow, state ? state->row_bytes : 0);
}

bool ReadAllowance::covers(const etcdserverpb::RangeRequest& range) {
  if (range.range_end().empty()) return covers_key(range.key());
  // There may have been many keys at that revision, and counting them would take as long.
  if (range.revision() > 0) return false;
  const auto keys = mvcc::KeyRange::of(range.key(), range.range_end());
  if (range.count_only()) return take(kKeysPerCount, 0);
  const mvcc::RangeSize size = index_.size(keys, revision_);
  if (RangeSelector::needed(range)) {
    const bool reads_all = range.sort_target() == etcdserverpb::RangeRequest::VALUE;
    const bool few = range.limit() > 0 && range.limit() <= kUnseenRows;
    return take(kKeysPerCount + size.keys * (reads_all ? kKeysPerRow : 1), few && !reads_all ? 0 : size.framed_bytes);
  }
  if (range.limit() <= 0 || range.limit() >= size.keys) return take(kKeysPerCount + size.keys, range.keys_only() ? 0 : size.framed_bytes);
  if (!take(kKeysPerCount + 2 * range.limit(), 0)) return false;
  if (range.keys_only()) return true;
  std::int64_t bytes = 0;
  mvcc::IndexCursor cursor(index_, keys, revision_);
  mvcc::KeyState state;
  for (std::int64_t n = 0; n < range.limit() && cursor.next(state); ++n) bytes += state.row_bytes;
  return take(0, bytes);
}

bool ReadAllowance::covers(const etcdserverpb::DeleteRangeRequest& deletion) {
  if (!deletion.prev_kv() && (!deletions_count_ || deletion.range_end().empty())) return true;
  if (deletion.range_end().empty()) return covers_key(deletion.key());
  const mvcc::RangeSize size = index_.size(mvcc::KeyRange::of(deletion.key(), deletion.range_end()), revision_);
  return take(kKeysPerCount + size.keys, deletion.prev_kv() ? size.framed_bytes : 0);
}

bool ReadAllowance::covers(const etcdserverpb::Compare& compare) {
  if (compare.range_end().empty()) return take(1, 0);
  const std::int64_t keys = index_.count(mvcc::KeyRange::of(compare.key(), compare.range_end()), revision_);
  return take(kKeysPerCount + keys * kKeysPerRow, 0);
}

bool ReadAllowance::covers(const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>& operations) {
  using etcdserverpb::RequestOp;
  for (const RequestOp& op : operations) {
    bool covered = true;
    switch (op.request_case()) {
      case RequestOp::kRequestRange: covered = covers(op.request_range()); break;
      case RequestOp::kRequestDeleteRange: covered = covers(op.request_delete_range()); break;
      case RequestOp::kRequestPut: covered = !op.request_put().prev_kv() || covers_key(op.request_put().key()); break;
      case RequestOp::kRequestTxn: covered = covers(op.request_txn()); break;
      case RequestOp::REQUEST_NOT_SET: break;
    }
    if (!covered) return false;
  }
  return true;
}

bool ReadAllowance::covers(const etcdserverpb::TxnRequest& txn) {
  for (const auto& compare : txn.compare())
    if (!covers(compare)) return false;
  return covers(txn.success()) && covers(txn.failure());
}

}  // namespace etcdpp::server
