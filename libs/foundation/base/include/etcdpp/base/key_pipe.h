#pragma once

#include <cstddef>
#include <string>

#include <etcdpp/base/result.h>

namespace etcdpp::base {

/// Whether the path names a pipe, such as a FIFO, the shell's <(command), or /dev/stdin after a "|".
bool is_pipe(const std::string& path);

/// Reads a key or a token from a pipe, so that the secret need not be on a disk.
///
/// The first call for a pipe waits for a writer. A pipe yields its content only once, so the process remembers it, and
/// later calls return it unless a writer offers something new.
/// Threads: any. Errors: those of the system, and file_too_large beyond `max_bytes`.
Result<std::string> read_key_pipe(const std::string& path, std::size_t max_bytes);

/// Reads a file of up to 1 MiB with keys or settings. It may be a pipe, as above.
Result<std::string> read_key_file(const std::string& path);

}  // namespace etcdpp::base
