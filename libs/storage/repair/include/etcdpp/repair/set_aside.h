#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/floor.h>

namespace etcdpp::repair {

/// A repair destroys nothing. It moves the old files to `member/damaged-<time>`, which is laid out as a data directory,
/// so that every tool opens it. Files on another file system go to a `damaged-<time>` in their own directory.

/// The file `report.json` of such a directory.
struct Report {
  /// A Method as text, or "new-id".
  std::string kind{};
  /// In RFC 3339.
  std::string time{};
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  std::string finding{};
  raft::Term term = 0;
  std::optional<raft::Floor> floor{};
  friend bool operator==(const Report&, const Report&) = default;
};

/// Creates the directory for a repair that begins now, with its report, and returns its name. Both are durable.
base::Result<std::string> begin_report(base::Env& env, const std::string& data_dir, const Report& report);
/// Errors: kNoReport if the file is not a report, and system errors.
base::Result<Report> read_report(base::Env& env, const std::string& directory);

/// The paths of all `damaged-<time>` directories in a data directory, the oldest first.
std::vector<std::string> damaged_directories(base::Env& env, const std::string& data_dir);

/// Moves files of a stopped member into the directory of one repair. Each call is durable when it returns, and can be
/// repeated after a crash.
class SetAside {
 public:
  /// `name` is the result of begin_report(). An empty `wal_dir` is `member/wal`.
  SetAside(base::Env& env, const std::string& data_dir, const std::string& wal_dir, const std::string& name);

  /// Moves the WAL segments and the snapshot files.
  base::Result<> log() const;
  /// Moves the database, any databases received from a leader, and `member/DIVERGED`.
  base::Result<> database() const;
  /// Moves the WAL, the database and the promises file, so that a new member can start in the directory.
  base::Result<> everything() const;

  const std::string& path() const { return path_; }
  /// The directory to which log() moves the WAL segments.
  std::string log_directory() const;

 private:
  using Choice = bool (*)(const std::string& name);
  base::Result<> move(const std::string& from, const std::string& to, Choice chosen) const;

  base::Env& env_;
  const std::string data_dir_, wal_dir_, name_, path_;
};

}  // namespace etcdpp::repair
