#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/archive/names.h>

namespace etcdpp::archive {

/// A range of consecutive states, all of which can be restored.
struct RecoveryWindow {
  wal::Moment first;
  wal::Moment last;
};

/// A range of entries that is missing from the archive, and the nearest restorable states on each side.
struct Gap {
  std::uint64_t first_entry = 0;
  std::uint64_t last_entry = 0;
  std::optional<wal::Moment> before;
  std::optional<wal::Moment> after;
};

/// Computes which states can be restored from the objects of one timeline. It does no I/O, and stores adjacent WAL
/// chunks as one range, so it stays small.
///
/// All members apply the same entries, so a restore can combine base snapshots and chunks from different members.
class Coverage {
 public:
  explicit Coverage(const Timeline& timeline) : timeline_(timeline) {}
  /// Accepts items in any order, because not every store sorts its listings. Only bytes_since_snapshot() depends on it.
  void add(const Item& item);
  /// Checks the invariant that all queries rely on: snapshots and ranges are sorted, and no two ranges touch.
  bool is_ordered() const;

  /// The states from which a restore can start, in order: the base snapshots, and the empty database (index 0) if the
  /// chunks begin with the cluster's first entry.
  std::vector<wal::Moment> starting_points() const;
  std::vector<RecoveryWindow> windows() const;
  /// The gaps between the recovery windows, and the gap after the last window if there are newer chunks.
  std::vector<Gap> gaps() const;

  /// The newest state in any object, even if it cannot be restored.
  std::optional<wal::Moment> newest() const;
  const std::optional<Item>& newest_chunk() const { return newest_chunk_; }
  std::optional<Item> newest_chunk_of(std::uint64_t member_id) const;
  std::optional<Item> newest_snapshot() const;
  /// The amount of WAL after the newest base snapshot. A chunk counts as at least 64 KiB, for the cost of its request.
  std::uint64_t bytes_since_snapshot() const { return bytes_since_snapshot_; }

  /// The index after which the archive needs entries from this member: the end of the contiguous WAL that contains its
  /// newest chunk, so that it fills a gap that the others have left.
  std::optional<std::uint64_t> resumption(std::uint64_t member_id) const;

  /// The index after which the contiguous WAL up to `index` begins, or `index` itself if there is none.
  std::uint64_t wal_begins_after(std::uint64_t index) const;

  /// Whether the state at `index`, or a later one, can be restored.
  bool reaches(std::uint64_t index) const;
  /// The index of the starting point that a restore of `index` uses, or nothing if that state cannot be restored.
  std::optional<std::uint64_t> start_for(std::uint64_t index) const;

 private:
  /// A range of entries that chunks cover without a gap.
  struct Run {
    std::uint64_t after;
    wal::Moment last;
  };
  const Run* run_at(std::uint64_t index) const;

  Timeline timeline_;
  std::vector<Item> snapshots_;
  std::vector<Run> runs_;
  std::optional<Item> newest_chunk_;
  std::map<std::uint64_t, Item> newest_of_member_;
  std::uint64_t bytes_since_snapshot_ = 0;
};

/// Whether two moments, in either order, can belong to one history. An entry raises the revision by at most 1.
bool fit_together(const wal::Moment& a, const wal::Moment& b);

}  // namespace etcdpp::archive
