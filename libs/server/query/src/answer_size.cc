#include <etcdpp/query/answer_size.h>

#include <algorithm>

namespace etcdpp::server {

namespace {

using etcdserverpb::RequestOp;

class LeastAnswer {
 public:
  LeastAnswer(const mvcc::IndexRoot& index, std::int64_t revision) : index_(index), revision_(revision) {}

  std::uint64_t bytes(const etcdserverpb::TxnRequest& txn) {
    const std::uint64_t then = bytes(txn.success());
    return txn.compare().empty() ? then : std::min(then, bytes(txn.failure()));
  }
  std::uint64_t bytes(const etcdserverpb::DeleteRangeRequest& deletion) {
    return deletion.prev_kv() ? rows(deletion.key(), deletion.range_end()) : 0;
  }

 private:
  std::uint64_t bytes(const google::protobuf::RepeatedPtrField<RequestOp>& operations) {
    std::uint64_t sum = 0;
    for (const RequestOp& op : operations) {
      if (op.has_request_txn()) sum += bytes(op.request_txn());
      if (op.has_request_delete_range()) sum += bytes(op.request_delete_range());
      if (op.has_request_range()) sum += bytes(op.request_range());
    }
    return sum;
  }
  std::uint64_t bytes(const etcdserverpb::RangeRequest& range) {
    const bool whole = range.limit() <= 0 && range.revision() <= 0 && !range.count_only() && !range.keys_only() && range.min_mod_revision() == 0 &&
                       range.max_mod_revision() == 0 && range.min_create_revision() == 0 && range.max_create_revision() == 0;
    return whole ? rows(range.key(), range.range_end()) : 0;
  }
  std::uint64_t rows(base::BytesView key, base::BytesView range_end) {
    if (range_end.empty() || looked_up_ == kMostRanges) return 0;
    ++looked_up_;
    return static_cast<std::uint64_t>(index_.size(mvcc::KeyRange::of(key, range_end), revision_).framed_bytes);
  }

  static constexpr int kMostRanges = 1'000;
  const mvcc::IndexRoot& index_;
  const std::int64_t revision_;
  int looked_up_ = 0;
};

}  // namespace

std::uint64_t least_answer_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::TxnRequest& txn) {
  return LeastAnswer(index, revision).bytes(txn);
}

std::uint64_t least_answer_bytes(const mvcc::IndexRoot& index, std::int64_t revision, const etcdserverpb::DeleteRangeRequest& deletion) {
  return LeastAnswer(index, revision).bytes(deletion);
}

}  // namespace etcdpp::server
