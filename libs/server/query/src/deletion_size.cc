#include <etcdpp/query/deletion_size.h>

#include <algorithm>

namespace etcdpp::server {

namespace {

constexpr std::int64_t kSampledKeys = 64;
/// What a tombstone has besides its key: a revision, a checksum, and a place in a page.
constexpr std::int64_t kTombstoneOverhead = 36;

}  // namespace

std::int64_t tombstone_bytes(const mvcc::IndexRoot& index, std::int64_t revision,
                             const etcdserverpb::DeleteRangeRequest& deletion) {
  const auto range = mvcc::KeyRange::of(deletion.key(), deletion.range_end());
  mvcc::IndexCursor cursor(index, range, revision);
  std::int64_t sampled = 0;
  std::int64_t bytes = 0;
  for (mvcc::KeyState state; sampled < kSampledKeys && cursor.next(state); ++sampled)
    bytes += kTombstoneOverhead + std::ssize(state.key);
  if (sampled == 0) return 0;
  // A commit wants half as much again, for pages that are not full.
  return index.count(range, revision) * bytes / sampled * 3 / 2;
}

std::int64_t tombstone_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::TxnRequest& txn) {
  const auto of_branch = [&](const auto& operations) {
    std::int64_t bytes = 0;
    for (const etcdserverpb::RequestOp& op : operations) {
      if (op.has_request_delete_range()) bytes += tombstone_bytes(index, revision, op.request_delete_range());
      if (op.has_request_txn()) bytes += tombstone_bytes(index, revision, op.request_txn());
    }
    return bytes;
  };
  return std::max(of_branch(txn.success()), of_branch(txn.failure()));
}

}  // namespace etcdpp::server
