#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/survey.h>
#include <etcdpp/wal/archive.h>

namespace etcdpp::recovery {

/// The state to restore, given as a revision, a time or an entry. All may be empty.
struct WantedState {
  std::optional<std::int64_t> revision{};
  /// In milliseconds since 1970.
  std::optional<std::int64_t> time{};
  /// The last entry to apply. It decides, even if there is a revision as well.
  std::optional<raft::Index> index{};
};

/// What archives say about the times of entries.
struct Times {
  /// The first and the last moment that they know. Empty if there is no archive.
  std::optional<wal::Moment> first, last;
  /// The moments around the wanted state. `before` is the newest moment that is not later than the wanted time, or that is below the
  /// wanted revision. `after` is the next moment.
  std::optional<wal::Moment> before, after;
};

/// How much of an archive is read. kNeeded leaves out the segments and databases that the wanted state does not need, as far as the
/// moments show. That is much quicker for a long archive. If the wanted state is then unreachable, try again with kAll.
enum class ReadOf { kAll, kNeeded };

/// The files from which a past state can be rebuilt.
struct History {
  /// One for each data directory, log directory and file, and for each chapter of an archive.
  std::vector<MemberFiles> members;
  Times times;
  /// What is not used, and why, in whole sentences.
  std::vector<std::string> left_out;
  /// The last moment of each chapter, by MemberFiles::directory.
  std::map<std::string, wal::Moment> last_moments{};
};

/// Looks at archives, data directories, log directories and databases, in any mixture. `etcdppctl restore` begins with this.
///
/// Everything is only read. A member may be running: its log is read to its current end, and its database is left out if it changes meanwhile. If a member has
/// started over without its data, only the chapters that it has archived since then count. To use an older chapter, pass its own path.
/// If a data directory or a log is among the paths, and an archive has chapters of its cluster, those of other clusters are left out.
/// `scratch` is a directory of the caller, as for survey(). kNeeded makes symbolic links in it, so it must then be on a real disk.
/// `verified` lists those of the paths whose databases have just passed a checksum, and need no search for corruption.
/// Errors: kNoData if a path contains no such files, kOtherCluster if the files belong to different clusters, and those of the system.
base::Result<History> read_history(base::Env& env, const std::vector<std::string>& paths, const WantedState& wanted, ReadOf how_much, const std::string& scratch,
                                   base::ProgressBar& progress, const std::vector<std::string>& verified = {});

}  // namespace etcdpp::recovery
