#include <etcdpp/repair/known_loss.h>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/raft/errc.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/fence.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::repair {

namespace {

std::string lost_marker(const std::string& directory) {
  return directory + "/" + base::DataPaths::kLost;
}

base::Result<> create_marker(base::Env& env, const std::string& path) {
  if (!env.exists(path)) {
    ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kCreate));
    ETCDPP_TRY(file->sync_all());
  }
  return env.sync_directory(base::parent_directory(path));
}

base::Result<> remove_marker(base::Env& env, const std::string& path) {
  if (!env.exists(path)) return {};
  ETCDPP_TRY(env.remove_tree(path));
  return env.sync_directory(base::parent_directory(path));
}

}  // namespace

KnownLoss::KnownLoss(base::Env& env, const std::string& data_dir, const std::string& wal_dir)
    : env_(env),
      data_dir_(data_dir),
      member_dir_(wal::member_directory(data_dir)),
      wal_dir_(base::DataPaths(data_dir, wal_dir).wal_dir()),
      fence_(wal_dir_ + "/" + std::string(wal::kFenceName)) {}

bool KnownLoss::promises_are_outdated() const {
  return env_.exists(lost_marker(member_dir_)) || env_.exists(lost_marker(fence_));
}

base::Result<> KnownLoss::check(bool has_floor) const {
  for (const std::string& marker : {lost_marker(member_dir_), lost_marker(fence_)})
    if (env_.exists(marker))
      return base::Error(raft::Errc::kLostEntries,
                         marker + " records that this member had acknowledged more than its files contain");
  if (has_floor || !is_fenced()) return {};
  return base::Error(Errc::kLogBehindPromises, fence_ + " records that this WAL lacks acknowledged entries");
}

base::Result<> KnownLoss::fence() const {
  ETCDPP_TRY(env_.make_directories(fence_));
  // Some file systems give an empty directory the size 0, which would pass for an empty segment.
  ETCDPP_TRY(create_marker(env_, fence_ + "/WAL-IS-INCOMPLETE"));
  ETCDPP_TRY(env_.sync_directory(wal_dir_));
  return env_.sync_directory(base::parent_directory(wal_dir_));
}

base::Result<> KnownLoss::remove_fence() const {
  return promises_are_outdated() ? base::Result<>() : remove_marker(env_, fence_);
}

base::Result<> KnownLoss::mark_promises_outdated() const {
  base::Result<> on_data_disk = mark_data_disk();
  // A directory without segments may be a mount point without its disk.
  if (wal::exists(env_, wal_dir_)) {
    ETCDPP_TRY(fence());
    ETCDPP_TRY(create_marker(env_, lost_marker(fence_)));
  }
  return on_data_disk;
}

base::Result<> KnownLoss::mark_data_disk() const {
  ETCDPP_TRY(create_marker(env_, lost_marker(member_dir_)));
  // `migrate`, `recover` and earlier releases take this file to mean that the directory is incomplete.
  return create_marker(env_, refilling_path(data_dir_));
}

base::Result<> KnownLoss::clear() const {
  ETCDPP_TRY(remove_marker(env_, refilling_path(data_dir_)));
  ETCDPP_TRY(remove_marker(env_, lost_marker(member_dir_)));
  return remove_marker(env_, fence_);
}

}  // namespace etcdpp::repair
