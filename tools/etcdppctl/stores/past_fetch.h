#pragma once

#include <optional>
#include <string>
#include <vector>

#include <etcdpp/recovery/history.h>

#include "past_search.h"

namespace etcdpp::ctl {

/// What the chosen timeline has for a wish.
struct FetchedPast {
  /// For recovery::read_history().
  std::vector<std::string> directories{};
  recovery::Times times{};
  /// Says how far the members' clocks disagree about the requested time. It is empty if they agree.
  std::string time_uncertainty{};
  /// Why the timeline alone does not lead to the state. Other files may.
  std::optional<base::Error> shortfall{};
};

/// If there are no other files, a shortfall is an error, and comes before any long work that it can spare.
base::Result<FetchedPast> fetch_past(PastSources& sources, const PastWish& wish, const std::string& scratch);

/// The error for a time at which no archive had begun.
base::Error before_all_times(const recovery::Times& times, std::int64_t time);

}  // namespace etcdpp::ctl
