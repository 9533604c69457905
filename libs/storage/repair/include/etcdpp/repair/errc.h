#pragma once

#include <system_error>

namespace etcdpp::repair {

/// Why a member cannot rely on its files, or cannot repair them.
enum class Errc {
  /// The WAL lacks a segment, a term or a vote that the promises file (promises.h) records.
  kLogBehindPromises = 1,
  /// The member was getting its data from the leader again, and its voting restriction cannot be read.
  kFloorLost,
  /// A newer release has written the promises file.
  kNewerFormat,
  /// The member is still getting its data from the leader, so its files are incomplete.
  kRefilling,
  /// The file is not the `report.json` of a repair.
  kNoReport,
  /// A running member has found damage, and will not repair it.
  kNotRepaired,
  /// The WAL and the database may each be intact, but cannot be used together.
  kFilesMismatch,
};

std::error_code make_error_code(Errc code);

}  // namespace etcdpp::repair

template <>
struct std::is_error_code_enum<etcdpp::repair::Errc> : std::true_type {};
