#pragma once

#include <string>

#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// Reads a file of at most 64 MiB. The context of an error (Errc::kBadTlsFile) says what is wrong, without the path.
///
/// A pipe, as from the shell's <(command), gives its content only once, so the process remembers that. The first call
/// waits up to a minute for the writer to finish, and fails at once if there is none. Threads: any.
base::Result<std::string> read_tls_file(const std::string& path);

}  // namespace etcdpp::net
