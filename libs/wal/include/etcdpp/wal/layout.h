#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace etcdpp::wal {

/// The names in a data directory and in an archive. Files that etcd also has keep its names (docs/formats/wal.md, docs/formats/snap.md).

/// `<data-dir>/member`, `…/member/wal`, `…/member/snap` and `…/member/etcdpp`, from base/data_paths.h.
std::string member_directory(std::string_view data_dir);
std::string wal_directory(std::string_view data_dir);
std::string snap_directory(std::string_view data_dir);
std::string own_directory(std::string_view data_dir);

/// The name of a segment consists of these two numbers.
struct SegmentId {
  std::uint64_t sequence = 0;
  /// The index of the first entry that may be in the segment.
  std::uint64_t index = 0;
  friend bool operator==(const SegmentId&, const SegmentId&) = default;
};

/// "%016x-%016x.wal".
std::string segment_name(SegmentId id);
/// Returns nothing for any other name.
std::optional<SegmentId> parse_segment_name(std::string_view name);
/// Whether the name ends in ".wal" and is not the fence. As in etcd, even a misnamed segment shows that a WAL exists.
bool has_segment_suffix(std::string_view name);

/// The name of a snapshot file consists of these two numbers. The term comes first, so that the newest file sorts last.
struct SnapshotId {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  friend bool operator==(const SnapshotId&, const SnapshotId&) = default;
};

/// "%016x-%016x.snap".
std::string snapshot_file_name(SnapshotId id);
std::optional<SnapshotId> parse_snapshot_file_name(std::string_view name);

/// "%016x.snap.db": a whole database that was received from the leader and is not installed yet.
std::string database_snapshot_name(std::uint64_t index);
std::optional<std::uint64_t> parse_database_snapshot_name(std::string_view name);

/// The directory of a chapter in an archive (archive.h). Any break in the sequence of segments begins a new chapter.
struct ChapterId {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::uint64_t number = 0;
  friend auto operator<=>(const ChapterId&, const ChapterId&) = default;
};
/// "%016x-%016x-%016x": cluster, member and number.
std::string chapter_name(const ChapterId& id);
std::optional<ChapterId> parse_chapter_name(std::string_view name);

/// "%016x.db": a database that has applied the entries up to `index`, in the format of `snapshot save`.
std::string archived_database_name(std::uint64_t index);
std::optional<std::uint64_t> parse_archived_database_name(std::string_view name);

}  // namespace etcdpp::wal
