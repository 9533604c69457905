#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>

namespace etcdpp::inspect {

/// What a start of etcdppd would make of a member's files, and what else their reader should know.
///
/// A damaged database may look like a sound one with fewer keys, and a log that has lost its end like a shorter one. So
/// `waldump`, `mvccdump` and `etcdppctl ui` show this verdict beside each answer. It is about the files alone: a start
/// may also fail for its flags, or because the etcd that wrote the files is too old.
struct StartVerdict {
  enum class Start : std::uint8_t {
    kUnknown,  ///< The path is not a whole data directory, was set aside, or cannot be read.
    kRunning,  ///< A member runs on it. Files that change are not checked.
    kGoesOn,
    kRepairs,  ///< with the default of --self-repair
    kRefuses,
  };
  struct Remark {
    /// A sentence without capital and full stop. It may have any bytes.
    std::string what;
    /// They only read the member's files.
    std::vector<std::string> commands{};
  };

  Start start = Start::kUnknown;
  /// Rows may be missing, old or wrong. A start does not notice all such damage.
  bool database_damaged = false;
  /// Synced records of the log are broken or missing.
  bool log_damaged = false;
  /// The member is under a floor, so the files have only a part of its data.
  bool refilling = false;
  /// The verdict in a few words. It is empty for a log without its directory.
  std::string headline{};
  /// There are none if all is well.
  std::vector<Remark> remarks{};

  bool is_bad() const {
    return database_damaged || log_damaged || start == Start::kRepairs || start == Start::kRefuses;
  }
  /// Lines for standard error that are safe for a terminal, without the last line feed. It is empty if all is well.
  std::string warning(const std::string& path) const;
};

struct StartOptions {
  /// The directory of the log, if it is not `member/wal`.
  std::string wal_dir{};
  /// The caller has just verified the database, and it was whole.
  bool database_is_whole = false;
  /// Also looks at the old segments, which a start does not read.
  bool whole_log = false;
};

/// Judges the data directory that `path` is or belongs to. For any other database or snapshot, it only looks for
/// damage. It changes nothing and takes no lock. Time and memory are those of `mvccdump verify`, and of the entries
/// that a start reads. Threads: one.
StartVerdict judge_start(base::Env& env, const std::string& path, const StartOptions& options,
                         base::ProgressBar& progress);

}  // namespace etcdpp::inspect
