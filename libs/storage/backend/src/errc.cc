#include <etcdpp/backend/errc.h>

#include <string>

#include <etcdpp/base/storage_fault.h>

namespace etcdpp::backend {

namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kLocked: return "database is in use by another process; stop it or choose another --data-dir";
    case Errc::kNewerFormat: return "database was written by a newer version; start that version, or restore a snapshot";
    case Errc::kOtherMember: return "database belongs to another member or cluster; check --data-dir";
    case Errc::kEtcdDatabase:
      return "data directory contains a database of etcd that does not belong to a database of etcdpp there; move one of the two away";
    case Errc::kNotADatabase: return "file is not a database of etcdpp";
    case Errc::kDamaged: return "database is damaged";
    case Errc::kNoSpace: return "no space for the database; free disk space or raise its limit";
    case Errc::kCorrupt: return "database is corrupt; inspect it with mvccdump verify";
    case Errc::kTooManyReaders: return "too many read transactions at the same time";
    case Errc::kCancelled: return "defragmentation was cancelled";
    case Errc::kReplaced: return "database was replaced by that of a received snapshot";
    case Errc::kEngine: return "database engine failed";
  }
  return "unknown";
}

base::StorageFault storage_fault_of(Errc code) {
  switch (code) {
    case Errc::kNotADatabase:
    case Errc::kDamaged:
    case Errc::kCorrupt: return base::StorageFault::kCorrupt;
    case Errc::kNoSpace: return base::StorageFault::kOutOfSpace;
    default: return base::StorageFault::kNone;
  }
}

}  // namespace

std::error_code make_error_code(Errc code) {
  static const base::StorageErrorCategory category("backend", message_of, storage_fault_of);
  return {static_cast<int>(code), category};
}

}  // namespace etcdpp::backend
