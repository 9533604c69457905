#pragma once

#include <system_error>

namespace etcdpp::inspect::log {

/// Why a log could not be inspected. The errors of the log's reader are in etcdpp/wal/errc.h.
enum class Errc {
  /// A filter names an unknown type or kind, several logs were given where only one is possible, or the output
  /// of salvage() would be inside its input.
  kBadFilter = 1,
  /// The output directory of salvage() already contains files.
  kTargetExists,
  /// No database can tell what the entries of a log did: there is none, it is damaged, or it belongs to another log.
  kNoWitness,
  /// The database beside a log has rows that the entries cannot have written.
  kMisfit,
};

std::error_code make_error_code(Errc);

}  // namespace etcdpp::inspect::log

template <>
struct std::is_error_code_enum<etcdpp::inspect::log::Errc> : std::true_type {};
