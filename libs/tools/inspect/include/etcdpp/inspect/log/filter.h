#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::inspect::log {

/// A range "N", "A-B", "A-" or "-B". Both ends are included.
struct NumberRange {
  std::uint64_t from = 0;
  std::uint64_t to = std::numeric_limits<std::uint64_t>::max();
  bool holds(std::uint64_t n) const { return n >= from && n <= to; }
};

/// Parses a range. The result is empty if the text is not one. With `units`, k, M or G (powers of 1024) may follow a
/// number.
std::optional<NumberRange> parse_range(std::string_view text, bool units = false);

/// Which frames a dump shows. A frame must meet all conditions. Where a condition is a list, one of its items is
/// enough.
///
/// A frame without the attribute in question does not pass. Only entries have a kind, key, lease, user and size. Only
/// entries and snapshot markers have an index. Only these two and hard states have a term.
struct Filter {
  std::optional<NumberRange> index;
  std::optional<NumberRange> term;
  /// The size of the entry's data in bytes.
  std::optional<NumberRange> size;
  /// "metadata", "entry", "state", "crc" or "snapshot", or for entries "normal", "conf_change" or "conf_change_v2".
  std::vector<std::string> types;
  /// Names of requests as they are printed ("put", "txn", "conf_change", "empty", …), or the first word of several
  /// names ("lease", "auth", "cluster"). '-' can be written instead of '_'.
  std::vector<std::string> kinds;
  /// Selects puts of this key, and ranges, deletions and comparisons that include it, also in nested transactions.
  std::optional<std::string> key;
  /// The same for all keys with this prefix.
  std::optional<std::string> prefix;
  /// The lease of puts, grants, revocations and checkpoints.
  std::optional<std::uint64_t> lease;
  /// The user who sent the request, if authentication was enabled.
  std::optional<std::string> user;

  bool empty() const;
};

/// Returns kBadFilter if a type or kind does not exist.
base::Result<> validate(const Filter& filter);

}  // namespace etcdpp::inspect::log
