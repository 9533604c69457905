#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>

namespace etcdpp::wal {

/// Whether the file has only zeros from `offset` on.
base::Result<bool> only_zeros_behind(base::File& file, std::uint64_t offset);

/// Whether the last segment was never begun. It is empty, has only preallocated zeros, or ends before its metadata is
/// complete. A power loss leaves such a segment, and so does a copy to a full disk. The log then ends with the previous
/// segment. A damaged segment with data after its beginning does not count.
base::Result<bool> is_unbegun(base::Env& env, const std::string& path);

/// Whether a directory has no more than etcd leaves when it is interrupted while it creates a log: no entry, no vote, and no other file.
bool is_unfinished_log(base::Env& env, const std::string& directory);

/// Renames unbegun segments at the end to `<name>.broken`. The first segment is never renamed, because a new one with
/// the same number would then exist beside it.
base::Result<> set_aside_unbegun(base::Env& env, const std::string& directory, base::Logger& logger);

}  // namespace etcdpp::wal
