#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::repair {

/// The durable markers of a member that knows it has lost acknowledged entries (docs/formats/promises.md).
///
/// - The fence is a directory among the WAL segments, at which etcd and older releases fail. It says that the WAL is
///   incomplete, so the member may run only with a floor: a voting restriction that covers the loss (raft/floor.h).
/// - `LOST`, in both the data directory and the WAL directory, says that the recorded term and vote (promises.h) are
///   outdated too. No floor can be computed from them, so the member needs a new id.
///
/// The markers have no contents that could be damaged. A change is durable when it returns, and can be repeated after
/// a crash. Threads: any.
class KnownLoss {
 public:
  /// An empty `wal_dir` is `member/wal`.
  KnownLoss(base::Env& env, const std::string& data_dir, const std::string& wal_dir);

  bool is_fenced() const { return env_.exists(fence_); }
  bool promises_are_outdated() const;
  bool any() const { return is_fenced() || promises_are_outdated(); }

  /// Whether the member may start on its files. Errors: raft::Errc::kLostEntries if the promises are outdated, and
  /// kLogBehindPromises for a fence without a floor.
  base::Result<> check(bool has_floor) const;

  /// Creates the fence.
  base::Result<> fence() const;
  /// Call it when the WAL is complete again. The fence stays if the promises are outdated.
  base::Result<> remove_fence() const;
  /// Creates `LOST` in both directories. If one disk fails, the other is still marked.
  base::Result<> mark_promises_outdated() const;
  /// Removes all markers, and `member/REFILLING`. Call it when the member gives up its id, or the operator accepts the
  /// loss.
  base::Result<> clear() const;

 private:
  base::Result<> mark_data_disk() const;

  base::Env& env_;
  const std::string data_dir_, member_dir_, wal_dir_, fence_;
};

}  // namespace etcdpp::repair
