#pragma once

#include <functional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::bolt {

/// A saved snapshot ends with 32 bytes: the SHA-256 of the database before them.
enum class Trailer { kAbsent, kRight, kWrong };

/// Checks the trailer. By etcd's rule, there is one if the length of the file is 32 more than a multiple of 512; then
/// the whole file is read. `progress` receives the number of bytes read so far.
base::Result<Trailer> check_trailer(base::Env& env, const std::string& path,
                                    const std::function<void(std::uint64_t)>& progress = {});

}  // namespace etcdpp::bolt
