#pragma once

#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

namespace etcdpp::packing {

/// Reads a file with keys or settings. It may be a pipe, so that a secret need not be on a disk.
/// Errors: those of the system, and file_too_large beyond 1 MiB.
base::Result<std::string> read_small_file(const std::string& path);

/// Removes the first line from `text`, and returns it without its line feed.
std::string_view take_line(std::string_view& text);
/// The text without blanks, tabs and line ends around it.
std::string_view trimmed(std::string_view text);

}  // namespace etcdpp::packing
