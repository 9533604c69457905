#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/archive/names.h>

namespace etcdpp::archive {

/// States that follow each other, each of which can be restored.
struct Stretch {
  wal::Moment first;
  wal::Moment last;
};

/// Entries that no piece has, and the states around them that can be restored.
struct Gap {
  std::uint64_t first_entry = 0;
  std::uint64_t last_entry = 0;
  std::optional<wal::Moment> before;
  std::optional<wal::Moment> after;
};

/// What the objects of one life add up to. It is pure, and its size does not grow with the number of pieces.
///
/// All members apply the same log, so a restore can combine databases and log pieces from different members. Pieces
/// that begin with the first entry need no database.
class Outline {
 public:
  explicit Outline(const Life& life) : life_(life) {}
  /// Items must come in the order of their names.
  void add(const Item& item);

  /// The states from which a restore can begin, in order.
  std::vector<wal::Moment> beginnings() const;
  std::vector<Stretch> stretches() const;
  /// What lies between the stretches, and between the last one and newer pieces.
  std::vector<Gap> gaps() const;

  /// The highest state that any object names.
  std::optional<wal::Moment> newest() const;
  const std::optional<Item>& newest_piece() const { return newest_piece_; }
  std::optional<Item> newest_database() const;
  /// How much a restore of the newest state reads after its database. Each piece counts with at least 64 KiB.
  std::uint64_t bytes_since_database() const { return bytes_since_database_; }

  /// The entry after which this member goes on: the end of the unbroken log that has its newest piece. So it repeats
  /// nothing that others have sent, and may fill a gap that they have left.
  std::optional<std::uint64_t> resumption(std::uint64_t member_id) const;

  /// The index of the newest database that is not later than `time`, or 0. No later moment needs what is before it.
  std::uint64_t needed_from(std::int64_t time) const;

 private:
  /// Pieces without a gap.
  struct Run {
    std::uint64_t after;
    wal::Moment last;
  };
  const Run* run_at(std::uint64_t index) const;

  Life life_;
  std::vector<Item> databases_;
  std::vector<Run> runs_;
  std::optional<Item> newest_piece_;
  std::map<std::uint64_t, std::uint64_t> newest_of_member_;
  std::uint64_t bytes_since_database_ = 0;
};

/// Whether two moments, in either order, can belong to one history. An entry raises the revision by at most 1.
bool fit_together(const wal::Moment& a, const wal::Moment& b);

}  // namespace etcdpp::archive
