#pragma once

#include <memory>

#include <etcdpp/backend/backend.h>

#include "database_paths.h"
#include "environment.h"
#include "preallocation.h"
#include "write_transaction.h"

namespace etcdpp::backend {

/// A database that is filled beside the real one. When it is complete, its creator renames it; otherwise the creator
/// removes it.
struct UnfinishedDatabase {
  std::unique_ptr<Environment> environment;
  std::unique_ptr<Preallocation> preallocation;

  /// Creates an empty one, and removes what an earlier one has left. Its meta pages are written lazily
  /// (Environment::set_lazy_meta).
  static base::Result<UnfinishedDatabase> create(const Options& options, std::shared_ptr<void> keep_alive);
  /// Opens the file under that name. Unless it is new, this commits nothing.
  static base::Result<UnfinishedDatabase> open(const Options& options, std::shared_ptr<void> keep_alive, bool is_new);
  /// Removes such a database and its lock file, if they exist.
  static base::Result<> remove(base::Env& env, const DatabasePaths& paths);
};

/// Writes the rows of the tree `own` that name the owner of the database.
base::Result<> put_identity(WriteTransaction& transaction, const Options& options);

}  // namespace etcdpp::backend
