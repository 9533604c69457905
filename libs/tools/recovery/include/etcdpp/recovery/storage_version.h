#pragma once

#include <functional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// The major and minor version of etcd for which a database is written.
struct StorageVersion {
  unsigned major = 0, minor = 0;
  friend auto operator<=>(const StorageVersion&, const StorageVersion&) = default;

  std::string text() const { return std::to_string(major) + "." + std::to_string(minor); }
};

inline constexpr StorageVersion kOldestStorage{3, 5};
inline constexpr StorageVersion kNewestStorage{3, 7};

/// What migrate_storage() has done.
struct MigratedStorage {
  StorageVersion before, after;
  /// The reason for which the migration would have been refused without `force`, or empty.
  std::string forced{};
};

/// Sets the version in the database of an etcd member that does not run, so that an older or newer etcd starts on it (`etcdutl migrate`).
///
/// etcd refuses a database of a newer version. For a target before 3.6, the version row is removed. Unless `force` is set, the migration
/// is refused if the log has entries that the target cannot read, or if the old or the new version is unknown to etcdpp.
///
/// The database is written anew beside the old one, which it then replaces. So the disk needs room for both, and a crash at any moment leaves
/// one of them complete. Threads: one. Errors: kRunning, kNoData for a database without term and version, kNewerVersion for a refusal, and
/// those of the database and the system. A data directory of etcdpp is refused, because its version follows that of the cluster.
base::Result<MigratedStorage> migrate_storage(base::Env& env, const std::string& data_dir, StorageVersion target, bool force, base::ProgressBar& progress);
/// The same for a member with --wal-dir. An empty `wal_dir` means that the log is in the data directory.
base::Result<MigratedStorage> migrate_storage(base::Env& env, const std::string& data_dir, const std::string& wal_dir, StorageVersion target, bool force,
                                              base::ProgressBar& progress);

}  // namespace etcdpp::recovery
