#pragma once

#include <string>

#include <etcdpp/base/env.h>

namespace etcdpp::wal {

/// Frees the name `<path>.broken` for a damaged file, and returns it. An older copy may be all that is left of some data,
/// so it is renamed to `<path>.1.broken`, or the next free number. The caller is the directory's only writer.
base::Result<std::string> free_broken_name(base::Env& env, const std::string& path);

/// Copies a file as it is into a new file, with holes where it has zeros, and syncs the copy.
base::Result<> copy_file(base::Env& env, base::File& from, const std::string& to);

}  // namespace etcdpp::wal
