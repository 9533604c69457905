#pragma once

#include <cstddef>
#include <cstdint>

#include <etcdpp/base/bytes.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::mvcc {

/// One change of a key in a write transaction. The bytes to which it points are valid only during on_change().
struct Change {
  Revision revision;
  bool tombstone = false;
  /// Whether this put begins a generation. Its event then has no previous value.
  bool creates = false;
  base::BytesView key;
  /// The encoded mvccpb.KeyValue of the event: the stored row of a put, or {key, mod_revision} of a deletion.
  base::BytesView key_value;
  /// Whether the previous change belongs to the same deletion of a range, whose keys ascend.
  bool continues_range = false;
};

/// The store reports every change through this interface, in the order of revisions. The event log implements it.
///
/// Threads: the apply loop calls it within WriteTxn. Readers do not see the changes yet, so the observer may pass them
/// on only after the View with their revision is published.
class CommitObserver {
 public:
  virtual ~CommitObserver() = default;

  /// Announces that the current transaction will delete so many keys, of about this size each.
  virtual void on_large_deletion(std::size_t /*keys*/, std::size_t /*key_bytes*/) {}
  /// Reports a change of the current transaction. The sub revisions of its changes are 0, 1, 2…
  virtual void on_change(const Change& change) = 0;
  /// The transaction with main revision `main` is complete. It is not called for a transaction without changes.
  virtual void on_end(std::int64_t main) = 0;
};

}  // namespace etcdpp::mvcc
