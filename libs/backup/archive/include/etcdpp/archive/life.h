#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::archive {

/// One history of a cluster. The ids of a cluster come from its flags, so they stay when it is emptied, restored or
/// rolled back. Its life then changes, and each life has its own folder in an archive. A later life compares greater.
struct Life {
  std::int64_t began_milliseconds = 0;  ///< since 1970
  std::uint64_t cluster_id = 0;
  std::uint64_t id = 0;  ///< random
  friend auto operator<=>(const Life&, const Life&) = default;
};

/// The life that a data directory remembers in `member/LIFE`. A damaged file counts as none.
std::optional<Life> read_life(base::Env& env, const std::string& data_dir);
/// It is durable when this returns.
base::Result<> write_life(base::Env& env, const std::string& data_dir, const Life& life);

}  // namespace etcdpp::archive
