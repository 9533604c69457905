#pragma once

#include <string>

#include "session.h"

namespace etcdpp::ctl {

/// Warns on standard error if `path` leads to the database of a member that may lack the last writes of its log. Every
/// command that reads such a database without applying the log calls this. Returns whether the file is known to be that
/// of a member; a renamed copy of etcd's database looks like a snapshot.
bool warn_of_missing_writes(const Session& session, const std::string& path);

}  // namespace etcdpp::ctl
