#include <etcdpp/member/loops/deletion_detector.h>

namespace etcdpp::server {

void DeletionDetector::start() {
  enabled_ = !ports_.wal_is_deleted() && !ports_.database_is_deleted();
  if (!enabled_) ports_.logger.warn("the file system reports no link counts, so deleted data files cannot be detected");
}

bool DeletionDetector::check() {
  if (!enabled_ || detected()) return detected();
  const bool wal_deleted = ports_.wal_is_deleted();
  const bool database_deleted = ports_.database_is_deleted();
  if (!wal_deleted && !database_deleted) return false;
  if (detected_.exchange(true)) return true;
  ports_.logger.error(
      "the data files of this member were deleted; it no longer votes or accepts writes. "
      "Save its data with `etcdppctl snapshot save` before you stop it",
      {{"wal-deleted", wal_deleted},
       {"database-deleted", database_deleted},
       {"runbook", "docs/runbooks/deleted-data-directory.md"}});
  ports_.on_deleted();
  return true;
}

}  // namespace etcdpp::server
