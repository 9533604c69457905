#pragma once

#include <system_error>

namespace etcdpp::repair {

/// Why a member cannot rely on its files, or cannot repair them.
enum class Errc {
  /// The log lacks a segment, a term or a vote that the promises record.
  kLogBehindPromises = 1,
  /// The member is under a floor, and no copy of that floor can be read.
  kFloorLost,
  kNewerFormat,
  /// The member is under a floor, so its files are not the whole state yet.
  kRefilling,
  kNoReport,
  /// A running member has been told of damage, and will not repair it.
  kNotRepaired,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::repair

template <>
struct std::is_error_code_enum<etcdpp::repair::Errc> : std::true_type {};
