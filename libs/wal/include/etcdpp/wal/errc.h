#pragma once

#include <system_error>

namespace etcdpp::wal {

/// Why a log or a snapshot file could not be read or written. The texts are etcd's where etcd has one. The context of
/// the Error names the segment, the offset or the index, and says what to do.
enum class Errc {
  /// The directory already contains a log. Open it instead.
  kExists = 1,
  /// No segment contains the wanted index.
  kFileNotFound,
  /// The sequence numbers of the segments have a gap: a file is missing.
  kSegmentMissing,
  /// Two segments belong to different members.
  kMetadataConflict,
  /// The log has no metadata record.
  kMetadataMissing,
  /// The log contains the start marker with another term.
  kSnapshotMismatch,
  /// The log does not contain the start marker.
  kSnapshotNotFound,
  /// An entry does not follow the one before it: indices are missing.
  kSliceOutOfRange,
  /// A checksum is wrong: bytes on the disk have changed. This is never repaired.
  kCrcMismatch,
  /// A complete frame does not contain a valid record. This is never repaired.
  kBadRecord,
  /// The log ends within a frame, as a crash leaves it. repair() cuts off that frame.
  kUnexpectedEof,
  /// The log ends before an index that was once durable, or before a seal: synced data is missing.
  kLogEndsEarly,
  /// A snapshot marker has no conf state. etcd would refuse to write it.
  kInvalidMarker,
  /// An earlier write or sync failed. Nobody knows what is on the disk, so nothing more is written.
  kPoisoned,
  /// Another process holds a file of the log.
  kLocked,
  /// The directory contains other files.
  kForeignFiles,
  /// A .snap file is empty.
  kEmptySnapshot,
  /// The checksum of a .snap file is wrong.
  kSnapshotCrcMismatch,
  /// There is no readable .snap file.
  kNoSnapshot,
  /// Deprecated, as are the functions of etcdpp/wal/dump.h that return these two. See inspect::log::Errc.
  kBadFilter,
  kTargetExists,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::wal

template <>
struct std::is_error_code_enum<etcdpp::wal::Errc> : std::true_type {};
