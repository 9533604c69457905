#pragma once

// Deprecated: use etcdpp/inspect/log/filter.h, which describes these names.

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/result.h>

namespace etcdpp::wal {

struct NumberRange {
  std::uint64_t from = 0;
  std::uint64_t to = std::numeric_limits<std::uint64_t>::max();
  bool holds(std::uint64_t n) const { return n >= from && n <= to; }
};

struct Filter {
  std::optional<NumberRange> index;
  std::optional<NumberRange> term;
  std::optional<NumberRange> size;
  std::vector<std::string> types;
  std::vector<std::string> kinds;
  std::optional<std::string> key;
  std::optional<std::string> prefix;
  std::optional<std::uint64_t> lease;
  std::optional<std::string> user;

  bool empty() const;
};

[[deprecated("use inspect::log::parse_range()")]]
std::optional<NumberRange> parse_range(std::string_view text, bool units = false);

[[deprecated("use inspect::log::validate()")]]
base::Result<> validate(const Filter& filter);

}  // namespace etcdpp::wal
