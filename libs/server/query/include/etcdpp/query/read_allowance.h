#pragma once

#include <cstddef>
#include <cstdint>

#include <etcdpp/mvcc/tree_index.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// Decides whether a transaction reads little enough to be read at once, in a thread for which others wait. The limits
/// are a thousand keys and 256 KB of rows for both branches together. It only uses the index. This takes about a
/// microsecond per range, and stops when a limit is exceeded.
class ReadAllowance {
 public:
  /// Uses the state of main revision `revision`.
  ReadAllowance(const mvcc::IndexRoot& index, std::int64_t revision) : index_(index), revision_(revision) {}
  /// For apply: the keys that a request deletes count too, and not only those that it reads.
  static ReadAllowance for_apply(const mvcc::IndexRoot& index, std::int64_t revision) {
    ReadAllowance allowance(index, revision);
    allowance.deletions_count_ = true;
    return allowance;
  }

  bool covers(const etcdserverpb::TxnRequest& txn);
  bool covers(const etcdserverpb::RangeRequest& range);
  /// Counts the previous rows, if the request asks for them.
  bool covers(const etcdserverpb::DeleteRangeRequest& deletion);

 private:
  bool covers(const etcdserverpb::Compare& compare);
  bool covers(const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>& operations);
  bool covers_key(base::BytesView key);
  bool take(std::int64_t keys, std::int64_t bytes);

  const mvcc::IndexRoot& index_;
  const std::int64_t revision_;
  std::int64_t keys_ = 1'000;
  std::int64_t bytes_ = 256 * 1024;
  bool deletions_count_ = false;
  int unseen_keys_ = 4;  // the number of single keys whose length is not looked up
};

}  // namespace etcdpp::server
