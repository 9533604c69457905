#pragma once

#include <memory>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// Takes the lock that a running member of etcd or etcdpp holds on the newest segment of its log. While the file is open, no member can start there.
/// Errors: kRunning, kNoData if there is no log, and those of the system.
base::Result<std::unique_ptr<base::File>> lock_stopped_member(base::Env& env, const std::string& wal_dir);

}  // namespace etcdpp::recovery
