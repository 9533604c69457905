#pragma once

#include <system_error>

namespace etcdpp::bolt {

/// Why a bbolt file could not be read or written. The context of the Error names the file, the page and the byte.
enum class Errc {
  /// The file has no valid meta page.
  kNotADatabase = 1,
  /// A page is not what the tree says, or is outside the file.
  kDamaged,
  /// A row, or the pages from the root to a leaf, would need more memory than the reader allows.
  kTooLarge,
  /// The file's owner commits faster than a part of the file can be read.
  kBusy,
  /// Rows for the writer are out of order, or do not fit into a bbolt file.
  kBadRow,
  /// The rows of the writing pass differ from those of the sizing pass.
  kOtherRows,
  /// The output file exists already.
  kExists,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::bolt

template <>
struct std::is_error_code_enum<etcdpp::bolt::Errc> : std::true_type {};
