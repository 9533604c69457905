#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log_walker.h"

namespace etcdpp::inspect::log {

/// The entries that a log has in the end, without those that a newer leader has overwritten.
///
/// It remembers only where they are, in stretches of about a megabyte, and reads them again on demand. So a question
/// can go through a log of any size several times, and backwards. One owner.
class EffectiveLog {
 public:
  /// Entries with consecutive indices and the same term, in undamaged frames of one segment.
  struct Stretch {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::uint64_t term = 0;
    /// Entries above this index were not committed when a snapshot or damage interrupted the log. The cluster may have
    /// committed others in their place, whatever the commit index is now.
    std::uint64_t trusted_up_to = std::numeric_limits<std::uint64_t>::max();
    std::size_t file = 0;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    /// The position of the first byte, for bytes_at().
    std::uint64_t position = 0;
    /// The checksum of the first entry continues one that is lost.
    bool begins_unchecked = false;
  };
  struct Entry {
    EntryView view;
    /// The offset of the frame in its segment.
    std::uint64_t offset = 0;
  };

  EffectiveLog(base::Env& env, const LogFiles& files) : env_(env), files_(files) {}

  /// Takes all frames from the walker.
  base::Result<> read(LogWalker& walker);

  const std::vector<Stretch>& stretches() const { return stretches_; }
  /// The term of an entry, or 0 if the log has no trusted entry with this index.
  std::uint64_t term_at(std::uint64_t index) const;
  /// Whether the member began with a restored snapshot. Its log then has entry 1, but not the keys of that snapshot.
  bool restored() const { return restored_; }

  /// The entries of a stretch. They are valid until the next call.
  base::Result<std::span<const Entry>> load(const Stretch& stretch);

  /// The position of a part of a loaded entry. It stays valid for bytes_at().
  std::uint64_t position_of(base::BytesView part) const;
  /// Reads such a part again. The result is valid until the next call. After an error it is empty, and status() fails.
  base::BytesView bytes_at(std::uint64_t position, std::size_t size);
  const base::Result<>& status() const { return status_; }

 private:
  void add_entry(const LogWalker& walker);
  void add_marker(const wal::SnapshotMarker& marker);
  void doubt_uncommitted();
  base::Result<> read_bytes(std::size_t file, std::uint64_t offset, std::size_t size, base::Bytes& out);

  base::Env& env_;
  const LogFiles& files_;
  std::vector<Stretch> stretches_;
  bool restored_ = false;

  // The state of read().
  bool only_members_ = true;
  bool may_extend_ = false;
  bool after_damage_ = false;
  std::uint64_t committed_ = 0;

  std::map<std::size_t, SegmentSource> sources_;
  base::Bytes loaded_;
  std::uint64_t loaded_position_ = 0;
  std::vector<Entry> entries_;
  base::Bytes part_;
  base::Result<> status_;
};

}  // namespace etcdpp::inspect::log
