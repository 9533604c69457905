#pragma once

#include <functional>
#include <memory>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/event_log.h>
#include <etcdpp/mvcc/view.h>
#include <etcdpp/query/comparison_memo.h>
#include <etcdpp/state/apply/quota.h>

namespace etcdpp::server {

class ApplyLoop;
class PresentState;
class WalLoop;

/// What one member has stored, as its services read it: keys, events, and the database as a whole. Only apply changes
/// any of it.
///
/// Threads: any. Ownership: this only refers to parts of the member, which must outlive whoever has a copy. A
/// snapshot from another member may replace the database between two calls.
class Storage {
 public:
  struct Parts {
    const mvcc::Views& views;
    mvcc::EventLog& event_log;
    ComparisonMemo& comparisons;
    const Quota& quota;
    const PresentState& present;
    ApplyLoop& apply;
    const WalLoop& log;
  };
  explicit Storage(const Parts& parts) : parts_(parts) {}

  /// The keys, for all who read them.
  const mvcc::Views& views() const { return parts_.views; }
  /// The newest changes of keys, for watchers.
  mvcc::EventLog& event_log() const { return parts_.event_log; }
  /// Comparisons that services have evaluated for apply.
  ComparisonMemo& comparisons() const { return parts_.comparisons; }

  backend::Sizes sizes() const;
  backend::RoomLeft room_left() const;
  /// The limit for Sizes::quota.
  const Quota& quota() const { return parts_.quota; }
  /// The database, up to its last commit. Keep the pointer as long as you use it.
  std::shared_ptr<const backend::Database> database() const;
  /// Commits what has been applied by now. `then` gets the database, and runs in the commit loop before its next
  /// transaction, so a read transaction that begins there sees exactly this commit. While commits have no room, it gets
  /// kDiskFull at once.
  void commit(std::function<void(base::Result<std::shared_ptr<const backend::Database>>)> then) const;
  /// See backend::Backend::defragment().
  void defragment(backend::DefragmentDone done) const;
  /// The present duration of an fdatasync of the log, or zero if there is nothing to sync. If it grows, long reads of the database
  /// should slow down (LogPace).
  base::Duration present_sync() const;
  /// See WalLoop::pending_write().
  base::Duration pending_wal_write() const;

 private:
  Parts parts_;
};

}  // namespace etcdpp::server
