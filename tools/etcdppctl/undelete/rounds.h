#pragma once

#include <optional>
#include <vector>

#include "sources.h"
#include "stores/past_sources.h"

namespace etcdpp::ctl::undelete {

/// A part of the named places. An archive may be large and far away, so its newest part is tried first.
struct Round {
  /// What is fetched of the timeline.
  std::optional<archive::Span> span{};
  bool with_format_1 = false;
  /// A source that ends before this revision is followed by a gap, in which any key may have changed.
  std::int64_t complete_at = 0;
};

/// There is at least one. Each reaches about twice as far back as the one before.
std::vector<Round> rounds_for(const PastSources& places, const Wish& wish);

/// Fetches the files of a round, and returns their file_sources(). `places` must outlive them.
base::Result<std::vector<Source>> sources_of(const Round& round, PastSources& places, const Wish& wish,
                                             const Workplace& place);

}  // namespace etcdpp::ctl::undelete
