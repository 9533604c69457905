#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::archive {

/// One history of a cluster. The ids of a cluster come from its flags, so they stay when it is emptied, restored or
/// rolled back. Its timeline then changes, and each timeline has its own folder in an archive. A later timeline
/// compares greater.
struct Timeline {
  std::int64_t began_milliseconds = 0;  ///< since 1970
  std::uint64_t cluster_id = 0;
  std::uint64_t id = 0;  ///< random
  friend auto operator<=>(const Timeline&, const Timeline&) = default;
};

/// The timeline that a data directory remembers in `member/LIFE`. A damaged file counts as none.
std::optional<Timeline> read_timeline(base::Env& env, const std::string& data_dir);
/// It is durable when this returns.
base::Result<> write_timeline(base::Env& env, const std::string& data_dir, const Timeline& timeline);

}  // namespace etcdpp::archive
