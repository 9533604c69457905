#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

/// The files of databases that were made from received snapshots: member/etcdpp/received-<index>.lmdb.
///
/// FreshDatabase creates such a file, Backend::open opens it beside the member's database (Options::file), and
/// Backend::replace makes it the member's database. A starting member uses the functions here to handle the files that
/// a crash has left. Errors: those of the system.

/// The name of the file for the log index `index`: received-000000000000abcd.lmdb.
std::string received_file(std::uint64_t index);

/// The log indexes of all complete received databases, in ascending order. Unfinished ones do not count.
base::Result<std::vector<std::uint64_t>> received_databases(base::Env& env, const std::string& data_dir);

/// Replaces the member's database by the received database with this index. The change is durable when this returns.
/// Neither database may be open.
base::Result<> install_received(base::Env& env, const std::string& data_dir, std::uint64_t index);

/// Removes the files of one received database, or of all, also unfinished ones. Returns the number of removed files.
base::Result<std::size_t> remove_received(base::Env& env, const std::string& data_dir, std::optional<std::uint64_t> index = std::nullopt);

}  // namespace etcdpp::backend
