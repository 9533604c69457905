#pragma once

#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// Removes a large file that nobody uses any more, and frees its blocks in pieces. On a file system that tells its device
/// about free blocks (the mount option `discard`), the syncs of all other files wait while blocks are freed: about 50 ms
/// for 64 MB at once.
///
/// A tool that has the file open can still read all of it, and a hard link to the file keeps the contents.
///
/// The removal is durable before the first block is freed, so a power loss cannot bring back a truncated file.
Result<> remove_in_pieces(Env& env, const std::string& path);

}  // namespace etcdpp::base
