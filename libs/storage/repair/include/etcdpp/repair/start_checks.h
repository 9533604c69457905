#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/repair/finding.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::repair {

/// The last entry that a database has applied.
struct DatabasePosition {
  raft::Index index = 0;
  raft::Term term = 0;
  friend bool operator==(const DatabasePosition&, const DatabasePosition&) = default;
};

/// Reads a few pages of the member's database, without a lock. Both numbers are 0 if there is no database.
base::Result<DatabasePosition> read_database_position(base::Env& env, const std::string& data_dir);

/// What the checks need to know about a database of etcd in the data directory.
struct EtcdDatabase {
  DatabasePosition position;
  /// The ids of the members, in hexadecimal.
  std::vector<std::string> members;
};

/// Checks that a member's WAL, database and promises file belong together. A start calls the checks one by one while it
/// opens the files, so that it reads them only once. The offline tools call dry_run(). No function changes a file.
class StartChecks {
 public:
  /// An empty `wal_dir` means `member/wal`.
  StartChecks(base::Env& env, const std::string& data_dir, const std::string& wal_dir)
      : env_(env), data_dir_(data_dir), paths_(data_dir, wal_dir) {}

  /// Fails if the member is marked as having lost entries (known_loss.h), and its own floor does not cover them.
  base::Result<> check_known_loss(const std::optional<Promises>& stored) const;
  /// Fails if etcd's database conflicts with the member's `own`, or does not list the `owner` of the WAL.
  base::Result<> check_etcd_database(const EtcdDatabase& etcd, DatabasePosition own, const wal::Metadata& owner) const;
  /// The promises file if it has the ids of the WAL, and otherwise new promises with these ids.
  base::Result<Promises> promises_of(const wal::Metadata& owner) const;
  /// Finds the snapshot marker from which the WAL continues a database that has applied this index.
  base::Result<wal::Start> find_wal_start(raft::Index applied) const;
  /// Fails if the WAL has lost its newest segment. Call it before opening the WAL, which may create a segment.
  base::Result<> check_segment(const Promises& promises) const;
  /// Fails if the WAL's last hard state has lost the term or the vote.
  base::Result<> check_hard_state(const Promises& promises, const raft::HardState& state) const;
  /// Fails if the database's last entry has another term in the WAL.
  base::Result<> check_history(DatabasePosition database, const std::vector<raft::Entry>& entries) const;
  /// Fails if the database must be rebuilt from the WAL, and might then have other revisions than it had
  /// (proto::is_v2_probe). `applied` is the index of the database, or empty if there is none.
  base::Result<> check_rebuild(std::optional<raft::Index> applied) const;
  /// The same for a caller that has read the WAL, and knows that the `entries` after `applied` will be replayed.
  base::Result<> check_rebuild(raft::Index applied, const std::vector<raft::Entry>& entries) const;

  /// Runs all checks after check_known_loss(), and returns the first error. It does not verify the database's rows.
  base::Result<> dry_run(const std::optional<EtcdDatabase>& etcd) const;

  /// What the error of a start means for examine(). The result is empty if no repair can help.
  std::optional<Finding::Kind> classify(const base::Error& error) const;

 private:
  base::Env& env_;
  const std::string data_dir_;
  const base::DataPaths paths_;
};

/// Whether the error proves that the database is corrupt. An errno never does, because it may be about another file.
bool is_database_corruption(const base::Error& error);

}  // namespace etcdpp::repair
