#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::wal {

/// The moments of an archive, and its files in format 1 (docs/formats/archive.md), which `etcdppctl restore` reads.
///
/// An archive has a directory for each *chapter*: segments of one member's log that follow each other without a gap, databases from
/// which a restore can begin, and the moments.

/// What a member had applied at a time. The log itself contains no times.
struct Moment {
  std::int64_t wall_milliseconds = 0;
  std::uint64_t index = 0;
  std::int64_t revision = 0;
  friend bool operator==(const Moment&, const Moment&) = default;
};
/// The file of a chapter that has one line for each moment.
inline constexpr const char* kMomentsFile = "moments";
/// "2026-03-01T12:00:00.250Z 4711 1234\n": time, index and revision.
std::string moment_line(const Moment& moment);
/// Parses a line without its newline. The result is empty if the line is malformed, for example because a crash has cut it off.
std::optional<Moment> parse_moment_line(std::string_view line);
/// Visits the moments of a file in their order. Other lines are skipped. Memory: 256 KiB. Errors: those of the system.
base::Result<> visit_moments(base::Env& env, const std::string& path, const std::function<void(const Moment&)>& visit);

/// What an archive must know about a complete segment.
struct SegmentFacts {
  Metadata owner;
  /// The running checksum of the log before and after the segment. A segment's first_checksum is the last_checksum of its predecessor.
  std::uint32_t first_checksum = 0;
  std::uint32_t last_checksum = 0;
  /// If the log lacks some entries because a snapshot has replaced them, the segment can be replayed only onto a
  /// database that has applied the entry with this index. The index is 0 if no entry is missing.
  std::uint64_t needed_database = 0;
  /// The index at which the log ends with this segment.
  std::uint64_t last_index = 0;
};
/// Reads a whole segment. `path` may have any name; `id` holds the two numbers from the segment's original name.
/// Errors: kCrcMismatch, kBadRecord and kUnexpectedEof if the segment is damaged or incomplete, and those of the system.
base::Result<SegmentFacts> read_segment(base::Env& env, const std::string& path, const SegmentId& id);
/// The running checksum before a segment, which its first record repeats.
base::Result<std::uint32_t> first_checksum(base::Env& env, const std::string& path);

}  // namespace etcdpp::wal
