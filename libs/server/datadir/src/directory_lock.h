#pragma once

#include <memory>
#include <string>

#include <etcdpp/backend/errc.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/env.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::server {

/// Takes the lock that an open database holds, so that no files are moved away under a running member.
inline base::Result<std::unique_ptr<base::File>> lock_directory(base::Env& env, const std::string& data_dir) {
  const std::string own = wal::own_directory(data_dir);
  ETCDPP_TRY(env.make_directories(own));
  ETCDPP_ASSIGN(auto file, env.open(base::DataPaths(data_dir).lock(), base::OpenMode::kCreate));
  const base::Result<> locked = file->lock(false);
  if (!locked && locked.error().code == base::EnvErrc::kLocked) return base::Error(backend::Errc::kLocked, own);
  ETCDPP_TRY(locked);
  return file;
}

}  // namespace etcdpp::server
