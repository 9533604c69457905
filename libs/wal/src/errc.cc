#include <etcdpp/wal/errc.h>

#include <string>

#include <etcdpp/base/storage_fault.h>

namespace etcdpp::wal {

namespace {
std::string message_of(Errc code) {
  switch (code) {
    case Errc::kExists: return "file already exists";
    case Errc::kFileNotFound: return "wal: file not found";
    case Errc::kSegmentMissing: return "wal: a segment is missing";
    case Errc::kMetadataConflict: return "wal: conflicting metadata found";
    case Errc::kMetadataMissing: return "wal: metadata not found";
    case Errc::kSnapshotMismatch: return "wal: snapshot mismatch";
    case Errc::kSnapshotNotFound: return "wal: snapshot not found";
    case Errc::kSliceOutOfRange: return "wal: slice bounds out of range";
    case Errc::kCrcMismatch: return "walpb: crc mismatch";
    case Errc::kBadRecord: return "wal: record cannot be decoded";
    case Errc::kUnexpectedEof: return "unexpected EOF";
    case Errc::kLogEndsEarly: return "wal: synced data is missing";
    case Errc::kInvalidMarker: return "wal: snapshot marker without conf state";
    case Errc::kPoisoned: return "wal: an earlier write or sync failed";
    case Errc::kLocked: return "wal: locked by another process";
    case Errc::kForeignFiles: return "wal: directory is not empty";
    case Errc::kEmptySnapshot: return "snap: empty snapshot";
    case Errc::kSnapshotCrcMismatch: return "snap: crc mismatch";
    case Errc::kNoSnapshot: return "snap: no available snapshot";
    case Errc::kBadFilter: return "no such filter";
    case Errc::kTargetExists: return "is there already and not an empty directory";
  }
  return "wal: unknown error";
}

base::StorageFault storage_fault_of(Errc code) {
  switch (code) {
    case Errc::kMetadataConflict:
    case Errc::kMetadataMissing:
    case Errc::kSnapshotMismatch:
    case Errc::kSliceOutOfRange:
    case Errc::kCrcMismatch:
    case Errc::kBadRecord:
    case Errc::kUnexpectedEof:
    case Errc::kLogEndsEarly:
    case Errc::kEmptySnapshot:
    case Errc::kSnapshotCrcMismatch: return base::StorageFault::kCorrupt;
    case Errc::kFileNotFound:
    case Errc::kSegmentMissing: return base::StorageFault::kMissing;
    default: return base::StorageFault::kNone;
  }
}

}  // namespace

std::error_code make_error_code(Errc e) {
  static const base::StorageErrorCategory category("wal", message_of, storage_fault_of);
  return {static_cast<int>(e), category};
}

}  // namespace etcdpp::wal
