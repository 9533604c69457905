#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

#include <etcdpp/base/clock.h>

namespace etcdpp::base {

/// One of the terms of a failpoint (failpoint.h).
struct FailpointTerm {
  enum class Action { kNothing, kPrint, kSleep, kPanic };
  Action action = Action::kNothing;
  Duration sleep{};
  std::uint64_t times = std::numeric_limits<std::uint64_t>::max();
  double percent = 100;
};

/// Returns nothing if the text is not a chain of terms.
std::optional<std::vector<FailpointTerm>> parse_failpoint_terms(std::string_view text);

}  // namespace etcdpp::base
