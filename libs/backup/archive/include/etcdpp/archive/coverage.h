#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/archive/names.h>

namespace etcdpp::archive {

/// States that follow each other, each of which can be restored.
struct RecoveryWindow {
  wal::Moment first;
  wal::Moment last;
};

/// Entries that no chunk has, and the states around them that can be restored.
struct Gap {
  std::uint64_t first_entry = 0;
  std::uint64_t last_entry = 0;
  std::optional<wal::Moment> before;
  std::optional<wal::Moment> after;
};

/// What the objects of one timeline add up to. It is pure, and its size does not grow with the number of chunks.
///
/// All members apply the same log, so a restore can combine databases and log chunks from different members. Chunks
/// that begin with the first entry need no database.
class Coverage {
 public:
  explicit Coverage(const Timeline& timeline) : timeline_(timeline) {}
  /// Items must come in the order of their names.
  void add(const Item& item);

  /// The states from which a restore can begin, in order.
  std::vector<wal::Moment> starting_points() const;
  std::vector<RecoveryWindow> windows() const;
  /// What lies between the windows, and between the last one and newer chunks.
  std::vector<Gap> gaps() const;

  /// The highest state that any object names.
  std::optional<wal::Moment> newest() const;
  const std::optional<Item>& newest_chunk() const { return newest_chunk_; }
  std::optional<Item> newest_snapshot() const;
  /// How much a restore of the newest state reads after its database. Each chunk counts with at least 64 KiB.
  std::uint64_t bytes_since_snapshot() const { return bytes_since_snapshot_; }

  /// The entry after which this member goes on: the end of the unbroken log that has its newest chunk. So it repeats
  /// nothing that others have sent, and may fill a gap that they have left.
  std::optional<std::uint64_t> resumption(std::uint64_t member_id) const;

  /// The index of the newest database that is not later than `time`, or 0. No later moment needs what is before it.
  std::uint64_t needed_from(std::int64_t time) const;

 private:
  /// Chunks without a gap.
  struct Run {
    std::uint64_t after;
    wal::Moment last;
  };
  const Run* run_at(std::uint64_t index) const;

  Timeline timeline_;
  std::vector<Item> snapshots_;
  std::vector<Run> runs_;
  std::optional<Item> newest_chunk_;
  std::map<std::uint64_t, std::uint64_t> newest_of_member_;
  std::uint64_t bytes_since_snapshot_ = 0;
};

/// Whether two moments, in either order, can belong to one history. An entry raises the revision by at most 1.
bool fit_together(const wal::Moment& a, const wal::Moment& b);

}  // namespace etcdpp::archive
