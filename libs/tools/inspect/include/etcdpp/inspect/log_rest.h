#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>

namespace etcdpp::inspect::database {

/// What the log of a member has beyond its database.
///
/// A member acknowledges a write when the log has it, and commits it to the database up to 5 s later. After a crash,
/// the database therefore lacks the last writes. Whoever reads a member's database asks for this rest, and then applies
/// it to a copy (recovery::apply_rest), or tells the user what is missing.
struct LogRest {
  /// The database, and the data directory that has it. The latter is empty for a file that was copied out of one.
  std::string file;
  std::string data_directory{};
  /// Empty if no log was found.
  std::string log_directory{};
  /// The log is not in `member/wal` of the data directory.
  bool log_is_elsewhere = false;
  /// A member is running on the log.
  bool in_use = false;

  /// The last entry that the database has applied.
  raft::Index database_index = 0;
  /// The terms of the entries that follow it without a gap.
  std::vector<raft::Term> terms{};
  /// The last of those that is sure to be committed. Later ones may have been acknowledged as well, because the commit
  /// index reaches the log after the answer. But another leader may also have replaced them.
  raft::Index committed_index = 0;
  /// The entries after the database that ask for a change, also those behind a gap.
  std::vector<raft::Index> writes{};
  /// The last of these, or the last snapshot marker if that is later. It is at least `database_index`.
  raft::Index log_index = 0;
  /// Why writes may be missing that the log does not show: it is absent or damaged, or does not fit the database.
  std::string doubt{};

  /// The last entry of `terms`.
  raft::Index last_index() const { return database_index + terms.size(); }
  /// The number of writes up to this entry.
  std::uint64_t writes_up_to(raft::Index index) const;

  /// Says what a state may lack that has the entries up to `applied`. The result is a clause that is safe for a
  /// terminal. It is empty if nothing is missing.
  std::string shortfall(raft::Index applied) const;
  std::string shortfall() const { return shortfall(database_index); }

  /// A command that applies the whole log to a copy, and the path that it creates.
  struct Remedy {
    std::string command;
    std::string result;
  };
  /// There is none if the log has nothing that could be applied.
  std::optional<Remedy> remedy(base::Env& env) const;
  /// The shortfall of the database with its remedy, as lines for standard error. It is empty if nothing is missing.
  std::string warning(base::Env& env) const;
};

/// Compares a database with its log. `path` is as for open_source(). If `wal_dir` is empty, the log is `member/wal`
/// beside the database. There is no result if `path` has no database, or if the file is not that of a member, such as
/// a saved snapshot. What cannot be read is a `doubt`. A caller that has locked the log says so with `has_lock`.
///
/// It reads only the segments that may have later entries, and takes no lock. Memory: 16 bytes for each such entry.
/// Threads: one.
std::optional<LogRest> find_log_rest(base::Env& env, const std::string& path, const std::string& wal_dir = {},
                                     bool has_lock = false);

/// Reads the log again, and visits the entries after the database up to `last`, which is at most rest.last_index().
/// Errors: those of the visitor and the system; io_error if the log has changed.
base::Result<> visit_rest(base::Env& env, const LogRest& rest, raft::Index last,
                          const std::function<base::Result<>(const raft::Entry&)>& visit);

}  // namespace etcdpp::inspect::database
