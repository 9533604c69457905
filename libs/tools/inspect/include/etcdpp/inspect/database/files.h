#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/result.h>

namespace etcdpp::inspect::database {

/// These functions let a program examine a database file and copy its rows. Unlike the commands, they print no results.
///
/// All functions accept files of etcdpp and etcd, only read them, and take no lock. `path` is as for open_source(). Threads: one.
/// Errors: those of Source, bolt and the system.

/// A row of bucket `members`.
struct MemberRow {
  std::uint64_t id = 0;
  std::string name;
  bool is_learner = false;
};

/// What a database says about itself, and whether it is sound.
struct FileState {
  /// Only databases of etcdpp store these ids.
  std::optional<std::uint64_t> cluster_id, member_id;
  /// The last entry that was applied.
  std::uint64_t consistent_index = 0;
  std::uint64_t term = 0;
  std::int64_t revision = 0;
  std::vector<MemberRow> members;
  /// The first thing that is wrong with the file, or empty.
  std::string damage;
  /// Another process is writing to the file, so the check could not tell whether the file is sound.
  bool in_use = false;
};

/// Reads the whole file. Damage is not an error as long as some part of the file can be read.
base::Result<FileState> state_of_file(base::Env& env, const std::string& path, base::ProgressBar& progress);
/// The same without the search for corruption, for a file whose checksum the caller has verified.
base::Result<FileState> state_of_verified_file(base::Env& env, const std::string& path);
/// Reads only the ids, the index, the term and the members, and checks nothing else. It fails if the index is damaged.
base::Result<FileState> position_of_file(base::Env& env, const std::string& path);

struct KeyCount {
  std::int64_t revision = 0;
  /// The number of keys at this revision, as a member reports it. (`snapshot status` also counts the row that a revision bump adds.)
  std::uint64_t keys = 0;
};
/// Memory: about 100 bytes for each key.
base::Result<KeyCount> count_keys(base::Env& env, const std::string& path, base::ProgressBar& progress);

/// Writes all rows into a new bbolt database. With `snapshot`, the file is a snapshot that `snapshot restore` accepts.
base::Result<> export_file(base::Env& env, const std::string& path, const std::string& to, bool snapshot, base::ProgressBar& progress);

/// Does the same with a damaged database, as far as its rows can be read (`mvccdump salvage`).
base::Result<> salvage_file(base::Env& env, const std::string& path, const std::string& to, bool snapshot, base::ProgressBar& progress);

}  // namespace etcdpp::inspect::database
