#pragma once

#include <atomic>
#include <compare>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/errc.h>
#include <etcdpp/wal/preallocator.h>
#include <etcdpp/wal/record.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::wal {

class PageWriter;

/// A function of the size and the duration of a write, or of the size alone.
struct WriteObserver : std::function<void(std::size_t, base::Duration)> {
  using function::function;
  WriteObserver(function observer = nullptr) : function(std::move(observer)) {}
  template <std::invocable<std::size_t> F>
    requires(!std::invocable<F, std::size_t, base::Duration>)
  WriteObserver(F of_size) {
    if (std::function<void(std::size_t)> observer = std::move(of_size))
      function::operator=([observer](std::size_t size, base::Duration) { observer(size); });
  }
};

struct Options {
  /// A segment that has grown beyond this size is followed by a new one. Tests use small ones.
  std::uint64_t segment_size = kSegmentSize;
  /// `--unsafe-no-fsync`: does everything except the fdatasync, and so writes no seals.
  bool unsafe_no_fsync = false;
  base::Logger* logger = &base::null_logger();
  /// Measures writes and syncs. Without it, nothing is measured.
  const base::Clock* clock = nullptr;
  /// Called with the duration of each fdatasync of a segment (`etcd_disk_wal_fsync_duration_seconds`).
  std::function<void(base::Duration)> on_sync{};
  /// Called with the size and the duration of each write (`etcd_disk_wal_write_bytes_total`, `…_write_duration_seconds`).
  WriteObserver on_write{};
  /// The owner calls Wal::make_room() before it appends, and a full disk is no error. A segment then grows on until there is
  /// room for the next one. The owner also calls Preallocator::try_again().
  bool outlasts_full_disk = false;
};

/// Conditions for the end of the log, in addition to etcd's rules.
struct OpenOptions {
  /// The highest index that the member's database has applied. An entry is applied only after it was synced here. If
  /// the log ends before this index, it has lost synced data, and is refused.
  std::uint64_t consistent_index = 0;
  /// Cuts off a torn tail, as a crash leaves it, and keeps a copy of the segment as `.broken`.
  bool repair_torn_tail = true;
  /// `--force-truncate-wal`: opens a log that has lost synced data, with warnings and a `.broken` copy of its last
  /// segment. If the database is ahead of the log, the log continues at the index of the database, after a snapshot
  /// marker that is made from the following fields.
  bool force = false;
  std::uint64_t consistent_term = 0;
  raft::ConfState conf_state = {};
};

/// The contents of a log.
struct ReadResult {
  Metadata metadata;
  raft::HardState hard_state;
  /// The entries after the start marker, without gaps and without those that were overwritten.
  std::vector<raft::Entry> entries;
  /// Whether a torn tail was cut off.
  bool repaired = false;
  /// Set if the log was forced to continue after this marker. The entries then do not begin at the marker that the
  /// caller asked for.
  std::optional<SnapshotMarker> restarted_from;
};

/// The write-ahead log: entries, hard states and snapshot markers in segments of 64 MB, byte for byte in etcd's format.
/// Hop 7 of a Put.
///
/// The log loop calls append() for all waiting entries and hard states, and then sync() once. After that, the messages
/// that depend on those records may be sent.
///
/// Threads: one owner. Only preallocator() may be used by another thread at the same time.
/// Durability: nothing is durable before sync() or save_snapshot() has returned. save() syncs only if needs_sync() is
/// true, so a hard state that changes only the commit index may be lost in a crash.
/// Errors: after a failed write or sync, every later call returns kPoisoned and does nothing. A failed fsync is never
/// repeated; the member stops, and reads the log again at its next start. The class follows etcd's server/storage/wal, with two
/// differences. Type, term and index of entries, and all fields of hard states and markers, are always written, because
/// etcd 3.7's own dump tool crashes if they are absent. And a log that has lost synced data is refused. To know
/// that, the first write after each sync begins with a seal (seal.h).
///
///     auto log = Wal::create(env, wal_directory(data_dir), {member_id, cluster_id}, options);
///     (*log)->append(hard_state, entries);      // buffered, no system call for small batches
///     (*log)->sync();                           // one write, one fdatasync; a full segment is followed by a new one
class Wal {
 public:
  /// Creates a log in `directory`, which must be absent or empty, and may be a link or a mount point. When this returns,
  /// the log is complete and durable. A crash before that leaves only `0.tmp` in it, which the next call removes.
  static base::Result<std::unique_ptr<Wal>> create(base::Env& env, const std::string& directory, const Metadata& metadata,
                                                   Options options = {});

  struct Opened;
  /// Opens the log for appending, and reads everything after `start`, the marker from find_start().
  ///
  /// The cached pages of the last segment are dropped first, so the data that is read comes from the device, or was
  /// never acknowledged. The file and the directory are synced before this returns, so raft can rely on all of it. All
  /// segments from `start` on are locked. The error is kLocked if another process has locked them. If the last segment
  /// has no record (it is empty, or has only zeros), it is renamed to `.broken`, and the log ends before it. If it has no
  /// seals, because etcd or an earlier release has begun it, the log goes on in a new segment.
  static base::Result<Opened> open(base::Env& env, const std::string& directory, const SnapshotMarker& start,
                                   OpenOptions open_options = {}, Options options = {});

  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  /// Adds the entries to the buffer, and then the hard state unless it is empty. The buffer has 128 KiB; what does not
  /// fit is written to the file. There is no allocation per entry. Nothing is durable yet.
  base::Result<> append(const raft::HardState& hard_state, std::span<const raft::Entry> entries);

  /// Ensures that these entries, a hard state and a few markers have blocks on the disk. That may sync the log and begin a new
  /// segment. Returns false if the disk is full; the log is then still usable. See Options::outlasts_full_disk.
  base::Result<bool> make_room(std::span<const raft::Entry> entries);
  /// The bytes that were allocated and unused in the last segment at the last call of make_room(). Threads: any.
  std::uint64_t room_in_segment() const { return room_in_segment_.load(); }
  /// Appends the last hard state again with this commit index, unless it has a higher one.
  base::Result<> commit_up_to(std::uint64_t index);

  /// Whether sync() must run before the appended records are acknowledged: there are entries, or a new term or vote, or the
  /// segment is full. A sync is also necessary when a membership change becomes committed. A removed leader shuts down, and
  /// if the remaining member lost that commit index in a crash, it would wait for the vote of that leader for ever.
  bool needs_sync() const;

  /// Makes everything durable that was appended, with one write and one fdatasync. Starts a new segment if this one is
  /// full.
  base::Result<> sync();

  /// Whether the seal of the last sync is not in the file yet. It is written with the next records, or by seal().
  bool needs_seal() const;

  /// Writes that seal and whatever is in the buffer, without a sync. Call it soon after a sync that no records follow.
  /// Until then, damage to the last records passes for a torn tail.
  base::Result<> seal();

  /// Calls append(), and then sync() if needs_sync() is true. This is etcd's Save.
  base::Result<> save(const raft::HardState& hard_state, std::span<const raft::Entry> entries);

  /// Adds the marker of a snapshot from another member to the buffer. The log continues after the marker, so a hard state
  /// with commit ≥ its index must follow before any entries. If a crash leaves only the marker, the next start ignores it.
  base::Result<> append_snapshot(const SnapshotMarker& marker);

  /// Appends the marker and syncs. The snapshot file or the database to which it refers must be durable before. To
  /// release the segments before S, write a hard state with commit ≥ S, then this marker, and then call release_to(S).
  base::Result<> save_snapshot(const SnapshotMarker& marker);

  /// Unlocks the segments that are not needed to read the log from `index` on. purge_segments() may then delete them.
  base::Result<> release_to(std::uint64_t index);

  /// Writes what is in the buffer, syncs, seals and closes the files. The destructor closes them without writing, like a
  /// crash.
  base::Result<> close();

  /// For the `wal-prealloc` thread.
  Preallocator& preallocator() { return *preallocator_; }

  /// The name of the segment that gets the next record, for logs and tests.
  const std::string& tail_name() const;
  std::uint64_t tail_offset() const;
  std::size_t locked_segments() const { return held_.size(); }
  /// Whether somebody has deleted a segment that is not released, and that a restart would therefore need. Threads: any.
  bool has_deleted_segment() const;

 private:
  struct Segment {
    std::uint64_t sequence = 0;
    std::uint64_t index = 0;
    std::string name;
    std::unique_ptr<base::File> file;
  };

  Wal(base::Env& env, std::string directory, Options options);
  static base::Result<Opened> open_once(base::Env& env, const std::string& directory, const SnapshotMarker& start,
                                        const OpenOptions& open_options, const Options& options);

  base::Result<> go_on_without(const OpenOptions& open_options, std::uint64_t end_index, ReadResult& read);
  base::Result<> go_on_with_seals();
  base::Result<> append_record(RecordType type, base::BytesView head, base::BytesView payload);
  base::Result<> append_seal();
  base::Result<> append_frame(RecordType type, base::BytesView head, base::BytesView payload);
  base::Result<> append_entry(const raft::Entry& entry);
  base::Result<> append_hard_state(const raft::HardState& hard_state);
  base::Result<> append_heads();
  base::Result<> flush_and_sync();
  base::Result<> cut();
  /// Returns false if the disk has no room for the next segment.
  base::Result<bool> cut_if_room();
  base::Result<> end_segment();
  base::Result<> begin_segment(Preallocator::Prepared prepared);
  base::Result<> guard(base::Result<> outcome);

  base::Env& env_;
  const std::string directory_;
  const Options options_;
  std::unique_ptr<Preallocator> preallocator_;
  std::unique_ptr<PageWriter> writer_;
  /// The open and locked segments, the oldest first. The last one gets the next record.
  std::vector<Segment> held_;
  /// The owner locks this to change held_ once the log is open, and other threads lock it to read held_.
  mutable std::mutex held_mutex_;  // guards held_ in that way
  /// The metadata as it is in the log, for the beginning of new segments.
  base::Bytes metadata_;
  std::uint32_t crc_ = 0;
  /// For frames that do not fit into the buffer.
  base::Bytes scratch_;
  /// The index of the newest entry or marker. The name of the next segment contains the index after it.
  std::uint64_t newest_index_ = 0;
  raft::HardState last_state_;
  /// The index of the last conf-change entry, until a hard state commits it. It is 0 if there is none.
  std::uint64_t uncommitted_change_ = 0;
  /// The secret of the last segment, if that gets seals, and the end of its last seal.
  std::optional<std::uint64_t> secret_;
  std::uint64_t seal_end_ = 0;
  /// Whether the last frame is a seal, and whether the next one must be.
  bool sealed_ = false;
  bool seal_due_ = false;
  /// The size of the last segment's file, or 0 if make_room() has not looked at it yet.
  std::uint64_t allocated_ = 0;
  std::atomic<std::uint64_t> room_in_segment_{options_.segment_size};
  bool must_sync_ = false;
  bool poisoned_ = false;
};

struct Wal::Opened {
  std::unique_ptr<Wal> wal;
  ReadResult read;
};

/// Whether the directory contains a log: at least one name that ends in .wal.
bool exists(base::Env& env, const std::string& directory);

/// The owner of the log, from the beginning of its oldest segment. Takes no locks.
base::Result<Metadata> read_metadata(base::Env& env, const std::string& directory);

/// The markers at or below the commit index of the last hard state, the oldest first. It reads every segment without
/// locks. The newest segment is read from the device, because a failed sync may have left other data in the page cache. A torn tail
/// is tolerated, but no damage.
base::Result<std::vector<SnapshotMarker>> valid_snapshots(base::Env& env, const std::string& directory);

/// The last marker of valid_snapshots(), or one with index 0 if there is none. It reads the log in the same way, but
/// from the newest segment backwards, and only up to the segment that has the marker. This is possible because every
/// segment repeats the hard state at its beginning.
base::Result<SnapshotMarker> newest_snapshot(base::Env& env, const std::string& directory);

/// The position from which a member reads its log.
struct Start {
  SnapshotMarker marker;
  /// The database is missing, or older than the newest marker of the log. The missing entries are applied again.
  bool replays = false;
};

/// Finds the start for a member whose database has applied all entries up to `applied`: the newest marker at or below
/// that index. Usually, that is newest_snapshot(). But the database may be missing (`applied` is 0), or older, because
/// a power loss can undo changes that were never synced. The log must then contain every entry after the older marker.
/// Otherwise, the error is kSnapshotNotFound, with the reason; or kSliceOutOfRange if entries are missing before a marker
/// because the log continued there with a snapshot from another member.
base::Result<Start> find_start(base::Env& env, const std::string& directory, std::uint64_t applied);

/// Reads everything after `start`, without locks and without changes. A torn tail is tolerated.
base::Result<ReadResult> read_all(base::Env& env, const std::string& directory, const SnapshotMarker& start);
/// Like read_all(), but it fails as Wal::open() would beside a database that has applied `consistent_index`.
base::Result<ReadResult> read_as_open(base::Env& env, const std::string& directory, const SnapshotMarker& start, std::uint64_t consistent_index);

/// Cuts a torn tail off the last segment, and keeps a copy as `<segment>.broken`. Returns whether there was one. If
/// there is damage that no crash explains, this fails and changes nothing.
base::Result<bool> repair(base::Env& env, const std::string& directory, base::Logger& logger = base::null_logger());

/// `--force-truncate-wal`: does the same where repair() would report kLogEndsEarly, because a seal follows the broken
/// frame. The records after that frame are lost. Call it before find_start(), which refuses such a log.
base::Result<bool> cut_off_damage(base::Env& env, const std::string& directory, base::Logger& logger = base::null_logger());

/// Deletes the oldest segments until `keep` are left, but none that a running log holds. 0 keeps all. Returns the
/// number of deleted segments.
base::Result<std::size_t> purge_segments(base::Env& env, const std::string& directory, std::size_t keep,
                                         base::Logger& logger = base::null_logger());

/// A minor release of etcd, such as {3, 5}.
struct EtcdRelease {
  unsigned major = 3;
  unsigned minor = 0;
  friend auto operator<=>(const EtcdRelease&, const EtcdRelease&) = default;
};

/// The oldest etcd that knows every request above the index `behind`. The library `compat` defines it.
[[deprecated("use inspect::log::version_for_log()")]] base::Result<EtcdRelease> minimal_version(base::Env& env, const std::string& directory,
                                                                                                std::uint64_t behind);

}  // namespace etcdpp::wal
