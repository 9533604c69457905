#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/key_range.h>
#include <etcdpp/mvcc/range_reader.h>

namespace etcdpp::mvcc {

class Store;

/// One write transaction. All of its changes have the same main revision, and their sub revisions count from 0 in the
/// order of execution.
///
/// Apply creates one for each entry that writes; the nested operations of a Txn share it. It calls put() and
/// delete_range(), and then end(). Reads of the store in between see the changes. A transaction without changes takes
/// no revision.
/// Threads: that of the apply loop. Ownership: keys and values are used only during the call.
/// Errors: none. Apply has checked leases and revisions before, because a change cannot be undone.
class WriteTxn {
 public:
  explicit WriteTxn(Store& store);
  WriteTxn(const WriteTxn&) = delete;
  WriteTxn& operator=(const WriteTxn&) = delete;
  /// end() must have been called.
  ~WriteTxn();

  /// The revision for the response of this transaction: begin_revision(), plus one if the transaction has changed anything.
  std::int64_t revision() const;
  /// The revision before this transaction.
  std::int64_t begin_revision() const { return begin_; }
  std::int64_t changes() const { return changes_; }
  /// The revision of the next change. A read before this revision sees the state as it is now, even after the transaction has ended.
  Revision next_change() const { return {begin_ + 1, changes_}; }

  /// Writes `key` and attaches it to `lease` instead of its previous lease. 0 means no lease.
  void put(base::BytesView key, base::BytesView value, std::int64_t lease);
  /// Deletes all existing keys in `range`, in the order of the keys, and returns their number.
  std::int64_t delete_range(const KeyRange& range);

  /// A reader of the state so far. It is valid until the next change.
  base::Result<RangeReader> reader() const;

  /// Completes the transaction: the revision of the store increases if anything has changed, and the observer is told.
  /// Returns revision().
  std::int64_t end();

 private:
  void tombstone(TreeIndex::Slot& slot, base::BytesView key, bool continues_range);

  Store& store_;
  const std::int64_t begin_;
  std::int64_t changes_ = 0;
  bool ended_ = false;
};

}  // namespace etcdpp::mvcc
