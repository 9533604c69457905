#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::wal {

/// What a log still proves, whatever its damage. A member that repairs itself decides by this.
///
/// A hole is any place where records are missing or wrong. Reading goes on at the next seal or segment. A torn tail is
/// no hole.
struct Remains {
  /// Describes the first hole. It is empty if there is none.
  std::string damage{};
  std::optional<Metadata> owner{};
  /// The sequence number of the newest segment that has a record.
  std::uint64_t newest_segment = 0;
  /// The highest term of any record that was read.
  raft::Term highest_term = 0;

  /// The last hard state, or an empty one if a hole follows it.
  raft::HardState hard_state{};
  /// The term and the index at which the log ends, or a higher pair. Nothing if the last entry may be in a hole.
  std::optional<std::pair<raft::Term, raft::Index>> end{};
  /// All entries after the index `applied`. Nothing unless the log reaches that index, and no hole hides any of them.
  std::optional<std::vector<raft::Entry>> rest{};
};

/// Reads all segments from the device, without locks and without changes. `applied` is the last entry of the member's
/// database; without it, Remains::rest is not collected. A sector that cannot be read is a hole. Errors: the other
/// errors of the system, and kFileNotFound if there is no segment.
base::Result<Remains> read_remains(base::Env& env, const std::string& directory,
                                   std::optional<raft::Index> applied = std::nullopt);

/// Finds Remains::newest_segment alone, and reads only the beginnings of the last segments.
base::Result<std::uint64_t> newest_segment(base::Env& env, const std::string& directory);

}  // namespace etcdpp::wal
