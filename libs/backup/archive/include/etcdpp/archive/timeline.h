#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::archive {

/// One continuous history of a cluster, with its own folder in an archive. A cluster starts a new timeline when it is
/// wiped, restored or rolled back, even if it keeps its cluster ID. A later timeline compares greater.
struct Timeline {
  std::int64_t began_milliseconds = 0;  ///< since 1970
  std::uint64_t cluster_id = 0;
  std::uint64_t id = 0;  ///< random
  friend auto operator<=>(const Timeline&, const Timeline&) = default;
};

/// Reads the timeline of a data directory from `member/LIFE`. Returns nothing if that file is missing or corrupt.
std::optional<Timeline> read_timeline(base::Env& env, const std::string& data_dir);
/// Replaces `member/LIFE` atomically and durably.
base::Result<> write_timeline(base::Env& env, const std::string& data_dir, const Timeline& timeline);

}  // namespace etcdpp::archive
