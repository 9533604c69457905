#pragma once

#include <string>

#include <etcdpp/base/env.h>

namespace etcdpp::inspect {

/// Where the files are that a path means. What does not exist is empty.
struct MemberFiles {
  std::string data_dir{};
  std::string database{};
  std::string log_directory{};
};

/// A data directory is also meant by its folder `member`, by the folders in that, and by its database. Any other file
/// stands alone, such as a snapshot that was saved there. `wal_dir` is as in StartOptions.
MemberFiles find_member_files(base::Env& env, const std::string& path, const std::string& wal_dir);

/// Whether a member of etcdpp or etcd has locked the log or the database.
bool has_running_member(base::Env& env, const MemberFiles& files);

}  // namespace etcdpp::inspect
