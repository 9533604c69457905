#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/fresh_database.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/exchange/row_check.h>
#include <etcdpp/exchange/row_stream.h>
#include <etcdpp/proto/database_form.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/applied_state.h>

namespace etcdpp::server {

/// The database of another member on its way into this one, where it becomes the next AppliedState.
///
///     ETCDPP_ASSIGN(auto received, ReceivedSnapshot::begin(options, present, cluster_id, metadata, form));
///     while (…) ETCDPP_TRY(received->write(bytes));
///     ETCDPP_TRY(received->finish());                     // member/etcdpp/received-<index>.lmdb is durable
///     ETCDPP_ASSIGN(auto next, received->open());
///     // Raft hears of the snapshot only now. If it accepts: received->keep(), then the marker in the log, and then
///     // next->backend->replace(*present->backend).
///
/// Rows go into the new database and its key index as they arrive. A bbolt file, which a real etcd sends, goes into a
/// file in member/snap first, and finish() converts it.
///
/// Each step may take minutes, so call them in a thread that may be slow. There may be only one such object at a time.
/// Threads: everything up to finish() in one thread, and so the destructor if finish() was not called, because LMDB binds a
/// transaction to its thread. Afterwards one at a time. cancel() in any.
/// Durability: before keep(), the destructor removes all files. After a crash, the next start does (SnapshotRecovery).
/// Limits: it stops with kNoSpace of the backend when the disk is full. The log and the present database go on in
/// the blocks that they have. Memory: as for a start.
/// Errors: kBadSnapshot if the body is damaged, ends early, or does not belong to the cluster or the metadata. Nothing of
/// the member's state has changed then. After an error, only the destructor may be called.
class ReceivedSnapshot {
 public:
  /// `options` are those of the present state, and `present` is its database. `cluster_id` and `metadata` are what the
  /// sender says about the snapshot.
  static base::Result<std::unique_ptr<ReceivedSnapshot>> begin(const AppliedStateOptions& options, const backend::Backend& present,
                                                               std::uint64_t cluster_id, const raft::SnapshotMetadata& metadata,
                                                               proto::DatabaseForm form);
  ReceivedSnapshot(const ReceivedSnapshot&) = delete;
  ReceivedSnapshot& operator=(const ReceivedSnapshot&) = delete;
  ~ReceivedSnapshot();

  /// Takes the next bytes of the body.
  base::Result<> write(base::BytesView bytes);
  /// The body is complete. Checks that it belongs to the metadata, and completes the database.
  base::Result<> finish();
  /// Call it once, after finish().
  base::Result<std::unique_ptr<AppliedState>> open();
  /// The database stays. Call this before the log gets the marker of the snapshot, because the next start then needs the
  /// file.
  void keep() { kept_ = true; }
  /// write() or finish(), which may be running in another thread, fails soon with kCancelled of the backend.
  void cancel() { cancelled_.store(true, std::memory_order_relaxed); }

  const raft::SnapshotMetadata& metadata() const { return metadata_; }
  base::Instant begun() const { return begun_; }
  /// How long finish() took to make the database durable.
  base::Duration last_sync() const { return last_sync_; }

  /// Whether a step has failed because the disk is full.
  bool lacked_room() const { return lacked_room_; }

  /// Whether the database or a file could not grow.
  static bool is_lack_of_room(const base::Error& error);

  /// The free space that must be left, for the snapshot file.
  static constexpr std::uint64_t kReserve = 1u << 20;

 private:
  ReceivedSnapshot(const AppliedStateOptions& options, const backend::Backend& present, const raft::SnapshotMetadata& metadata);
  base::Error refused(const std::string& why) const;
  /// The errors of a body that is not good are kBadSnapshot, and not a fault of this member's disk.
  base::Result<> explained(base::Result<> result) const;
  base::Result<> noted(base::Result<> result);
  base::Result<> take(base::BytesView bytes);
  base::Result<> complete();
  base::Result<> may_continue() const;
  base::Result<> check(const exchange::EtcdFacts& facts) const;
  base::Result<> begin_database();
  base::Result<> add_row(backend::Bucket bucket, base::BytesView key, base::BytesView value);
  base::Result<> convert();

  AppliedStateOptions options_;
  const raft::SnapshotMetadata metadata_;
  const base::Instant begun_ = options_.clock.now();
  base::Duration last_sync_{};
  std::uint64_t written_ = 0;
  std::uint64_t checked_ = 0;  // the free space was checked after so many bytes
  std::unique_ptr<backend::FreshDatabase> fresh_;
  mvcc::Restoration keys_ = begin_restoration(options_);
  bool database_exists_ = false;  // or a part of it
  bool kept_ = false;
  bool lacked_room_ = false;

  // For a bbolt file:
  const std::string body_path_;
  std::unique_ptr<base::File> body_;
  bool body_exists_ = false;

  // For rows:
  exchange::RowStreamDecoder decoder_;
  exchange::RowCheck check_{"a snapshot"};

  std::atomic<bool> cancelled_ = false;
};

}  // namespace etcdpp::server
