#include <etcdpp/mvcc/errc.h>

#include <string>

#include <etcdpp/base/storage_fault.h>

namespace etcdpp::mvcc {
namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kCompacted: return "mvcc: required revision has been compacted";
    case Errc::kFutureRevision: return "mvcc: required revision is a future revision";
    case Errc::kBadRowKey: return "mvcc: a row key of bucket key is not a revision";
    case Errc::kBadRow: return "mvcc: a row of bucket key is not a KeyValue";
    case Errc::kRowMissing: return "mvcc: a row of the index is missing from the database";
    case Errc::kNoRevisionLeft: return "mvcc: the store has reached the last possible revision and accepts no more changes";
    case Errc::kReplaced: return "mvcc: the member received a newer state while it was reading; read again";
  }
  return "mvcc: unknown error";
}

base::StorageFault storage_fault_of(Errc code) {
  switch (code) {
    case Errc::kBadRowKey:
    case Errc::kBadRow:
    case Errc::kRowMissing: return base::StorageFault::kCorrupt;
    default: return base::StorageFault::kNone;
  }
}

}  // namespace

const std::error_category& mvcc_category() noexcept {
  static const base::StorageErrorCategory category("mvcc", message_of, storage_fault_of);
  return category;
}

}  // namespace etcdpp::mvcc
