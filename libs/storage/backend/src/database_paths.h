#pragma once

#include <string>

#include <etcdpp/backend/backend.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/env.h>

namespace etcdpp::backend {

/// The paths in a --data-dir.
struct DatabasePaths {
  explicit DatabasePaths(const std::string& data_dir, const std::string& file = kDatabaseFile)
      : member(base::DataPaths(data_dir).member_dir()),
        etcd_database(base::DataPaths(data_dir).etcd_database()),
        directory(base::DataPaths(data_dir).own_dir()),
        lock(base::DataPaths(data_dir).lock()),
        database(directory + "/" + file),
        unfinished(database + ".new"),
        clean_stop(base::DataPaths(data_dir).clean_stop()) {}
  explicit DatabasePaths(const Options& options) : DatabasePaths(options.data_dir, options.file) {}

  std::string member, etcd_database, directory, lock, database;
  /// A database that is being created. It is renamed to `database` when it is complete, so one that is found at a start
  /// was never finished.
  std::string unfinished;
  /// An empty file that exists from a clean stop until the database is opened again.
  std::string clean_stop;
};

/// LMDB's lock file, beside the database.
inline std::string lock_file_of(const std::string& database) { return database + "-lock"; }

inline base::Result<> remove_if_there(base::Env& env, const std::string& path) {
  if (!env.exists(path)) return {};
  return env.remove(path);
}

}  // namespace etcdpp::backend
