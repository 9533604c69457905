#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/record.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::wal {

/// The data of an entry record. `data` points into the record.
struct EntryFields {
  raft::EntryType type = raft::EntryType::kNormal;
  raft::Term term = 0;
  raft::Index index = 0;
  base::BytesView data{};

  raft::Entry copy() const;
};
/// Returns nothing if the bytes are not an entry.
std::optional<EntryFields> entry_fields(base::BytesView bytes);
/// For errors: "metadata", "entry", "hard state", "snapshot marker", or etcd's "unexpected block type N".
std::string describe_type(const Record& record);

/// Says what the records of a WAL mean. It takes them in their order, follows indexes, terms, snapshot markers and the
/// hard state, and reports what each record did. A start, a repair, `waldump` and `recover` only decide what to do
/// about it (docs/formats/wal.md).
///
/// The class is pure, accepts any records, and keeps no entry's data. Limits: it remembers about a million changes of
/// the term, as many gaps, and the first 65,536 markers.
class Interpreter {
 public:
  enum class Meaning {
    kNothing,     ///< A crc record.
    kMalformed,   ///< The type is unknown, or the data cannot be decoded.
    kOwner,       ///< The metadata.
    kOtherOwner,  ///< Metadata that differ from the first ones, which remain in force.
    kHardState,
    // An entry…
    kNextEntry,           ///< follows the last one, or is the first.
    kOverwritingEntry,    ///< replaces the one at its index, and all later ones.
    kEntryAfterSnapshot,  ///< follows missing entries, for which a marker stands.
    kEntryAfterGap,       ///< follows missing entries, for which no marker stands.
    // A snapshot marker…
    kMarkerOfEntry,        ///< agrees with the entry at its index.
    kMarkerWithoutEntry,   ///< has an index at which no entry is known.
    kReplacingMarker,      ///< has another term than an uncommitted entry. The leader's snapshot replaces all of those.
    kContradictingMarker,  ///< has another term than a committed entry.
  };
  struct Step {
    Meaning meaning = Meaning::kNothing;
    std::optional<EntryFields> entry{};
    std::optional<SnapshotMarker> marker{};
  };
  /// Entries `first` to `last` are not in the WAL, although it goes on after them.
  struct Gap {
    raft::Index first;
    raft::Index last;
    /// A snapshot marker stands for them, so the member has got their result as a database.
    bool snapshot;
  };

  Step add(const Record& record);

  const std::optional<Metadata>& metadata() const { return owner_; }
  const base::Bytes& metadata_bytes() const { return metadata_; }
  /// The last hard state.
  const raft::HardState& state() const { return state_; }

  /// These are 0 before the first entry.
  raft::Index first_index() const { return runs_.empty() ? 0 : runs_.front().first; }
  raft::Index last_index() const { return last_; }
  raft::Term first_term() const { return runs_.empty() ? 0 : runs_.front().term; }
  raft::Term last_term() const { return runs_.empty() ? 0 : runs_.back().term; }
  /// The term of an entry, or 0 if it is not known.
  raft::Term term_at(raft::Index index) const;
  /// The gaps after the first entry, in order. The last one may reach to the end of the WAL.
  std::vector<Gap> gaps() const;

  const std::vector<SnapshotMarker>& markers() const { return markers_; }
  /// The marker from which a start reads: the last one at or below the commit index. It may be null.
  const SnapshotMarker* newest_marker() const;
  raft::Index highest_marker() const { return highest_marker_; }
  /// The highest marker that the entries have reached, or must have, because a sole voter never receives a snapshot.
  /// A WAL that ends before it has lost synced data.
  raft::Index reached_marker() const { return reached_marker_; }

 private:
  /// The entries from `first` up to the next run have this term.
  struct Run {
    raft::Index first;
    raft::Term term;
  };

  Meaning add_metadata(base::BytesView bytes);
  Meaning add_entry(const EntryFields& entry);
  Meaning add_marker(const SnapshotMarker& marker);

  base::Bytes metadata_;
  std::optional<Metadata> owner_;
  raft::HardState state_;
  raft::Index last_ = 0;
  std::vector<Run> runs_;
  std::vector<Gap> gaps_;
  std::vector<SnapshotMarker> markers_;
  raft::Index highest_marker_ = 0;
  raft::Index reached_marker_ = 0;
};

}  // namespace etcdpp::wal
