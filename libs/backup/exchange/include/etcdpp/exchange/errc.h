#pragma once

#include <system_error>

namespace etcdpp::exchange {

/// Why a database could not be converted.
enum class Errc {
  /// The database contains a row that etcd does not write. The context names it.
  kBadRow = 1,
  /// The file changed while it was read.
  kInUse,
  /// The stream from another member was damaged in transit, or does not have the format of row_stream.h.
  kBadStream,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::exchange

template <>
struct std::is_error_code_enum<etcdpp::exchange::Errc> : std::true_type {};
