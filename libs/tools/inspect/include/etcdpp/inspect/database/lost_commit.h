#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/inspect/database/source.h>

namespace etcdpp::inspect::database {

/// A commit of which the disk has kept the meta page, but not the other pages.
///
/// Both formats reuse the same few pages for their roots. Such a meta page therefore often leads to the valid trees of
/// a much older commit, and no check of a page finds a fault. But the other meta page then leads to a later state.
struct LostCommit {
  /// The number of its meta page: 0 or 1.
  std::uint64_t meta_page = 0;
  Problem problem;
  /// A bbolt file looks the same if a crash came just before the meta page of a commit was written. The newest commit
  /// is then valid, although it is not the latest state in the file.
  bool certain = false;
};

/// Compares the two commits of a file. There is a result only if the older one can be read whole. `mvccdump verify`
/// reports it, and salvage() reads the older commit instead. In a sound file, this reads only a few pages.
std::optional<LostCommit> find_lost_commit(base::Env& env, const std::string& file);

}  // namespace etcdpp::inspect::database
