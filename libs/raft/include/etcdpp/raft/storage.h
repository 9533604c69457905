#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::raft {

/// The log as raft reads it: the entries that have been handed over for writing, and those that were there at the
/// start.
///
/// Threads: only the thread that drives the RawNode calls it. In asynchronous mode, that thread must append the entries
/// here before it steps their acknowledgement. It may do so when the MsgStorageAppend leaves, before they are durable:
/// raft reads unstable entries from its own copy, so it never takes an entry for durable just because it is here.
/// Errors: raft handles kCompacted, kUnavailable and kSnapshotTemporarilyUnavailable.
class Storage {
 public:
  virtual ~Storage() = default;

  struct InitialState {
    HardState hard_state;
    ConfState conf_state;
  };
  /// The state with which a restarted node begins.
  virtual base::Result<InitialState> initial_state() = 0;
  /// Appends the entries [lo, hi) to `out`: as many as fit into max_bytes by encoded_size(), but at least one. Returns
  /// kCompacted if lo is no longer in the log, and kUnavailable if hi is beyond last_index() + 1.
  virtual base::Result<> entries(Index lo, Index hi, std::uint64_t max_bytes, std::vector<Entry>& out) = 0;
  /// The term of an index in [first_index() - 1, last_index()]. The entry before the first one is needed to compare
  /// logs.
  virtual base::Result<Term> term(Index i) = 0;
  virtual Index first_index() = 0;
  virtual Index last_index() = 0;
  /// The snapshot for a follower that is too far behind. kSnapshotTemporarilyUnavailable means that raft should ask
  /// again later.
  virtual base::Result<Snapshot> snapshot() = 0;
};

/// Committed entries before Storage::first_index() that a leader can still send, so that a follower needs no snapshot.
///
/// Threads: as for Storage.
class CompactedEntries {
 public:
  virtual ~CompactedEntries() = default;
  /// Returns the term of the entry `previous`, or nothing if the follower `to` needs a snapshot. The empty vector `out`
  /// gets the entries after `previous` that fit into max_bytes, or one that is larger. It may stay empty while they are
  /// being fetched; raft asks again, at the latest after the next heartbeat.
  virtual std::optional<Term> read(NodeId to, Index previous, std::uint64_t max_bytes, std::vector<Entry>& out) = 0;
};

/// The size of an entry in raftpb's format, as etcd 3.7 proposes it: a normal entry has no type field. Size limits use
/// this number.
std::uint64_t encoded_size(const Entry& entry);
std::uint64_t encoded_size(std::span<const Entry> entries);
/// The size of the payloads alone. The limits of uncommitted and of in-flight entries use this number.
std::uint64_t payload_size(std::span<const Entry> entries);

/// The log in memory. A server keeps its recent entries here, while the write-ahead log is the durable copy; tests use
/// it as well.
///
/// Threads: one owner. Ownership: the payloads are shared with raft and with their senders.
class MemoryStorage final : public Storage {
 public:
  MemoryStorage();

  base::Result<InitialState> initial_state() override;
  base::Result<> entries(Index lo, Index hi, std::uint64_t max_bytes, std::vector<Entry>& out) override;
  base::Result<Term> term(Index i) override;
  Index first_index() override;
  Index last_index() override;
  base::Result<Snapshot> snapshot() override;

  const HardState& hard_state() const { return hard_state_; }
  void set_hard_state(const HardState& state) { hard_state_ = state; }
  /// Sets the configuration after a restart without a snapshot. Otherwise the snapshot contains it.
  void set_conf_state(ConfState state) { snapshot_.metadata.conf_state = std::move(state); }

  /// Appends entries. All old entries from the first new index on are dropped, and new entries at compacted indices are
  /// ignored. Returns kUnavailable, and changes nothing, if there would be a gap.
  base::Result<> append(std::span<const Entry> entries);
  /// Replaces the whole log by a received snapshot. Returns kSnapshotOutOfDate unless it is newer than the present one.
  base::Result<> apply_snapshot(Snapshot snapshot);
  /// Creates the snapshot at `index`, which must be in the log. snapshot() returns it from then on. If `conf_state` is
  /// null, the configuration does not change.
  base::Result<Snapshot> create_snapshot(Index index, const ConfState* conf_state, base::SharedBytes data);
  /// Drops the entries up to and including `index`, but keeps the term of that one. Returns kCompacted if this was done
  /// before, and kUnavailable beyond the end of the log.
  base::Result<> compact(Index index);

 private:
  std::size_t offset_of(Index i) const { return head_ + static_cast<std::size_t>(i - entries_[head_].index); }

  HardState hard_state_;
  Snapshot snapshot_;
  // entries_[head_] is a placeholder with the index and term before the first entry. Everything before head_ is unused.
  std::vector<Entry> entries_;
  std::size_t head_ = 0;
};

}  // namespace etcdpp::raft
