#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/exchange/row_source.h>
#include <etcdpp/recovery/member_directory.h>
#include <etcdpp/recovery/new_member.h>
#include <etcdpp/recovery/snapshot_file.h>

namespace etcdpp::recovery {

/// What to restore, and into which directory.
struct RestoreOptions {
  base::Env& env;
  const base::Clock& clock;
  std::string snapshot;
  NewMemberFlags member;
  config::Resolver resolve = {};
  /// If it is empty, the directory is `<name>.etcd`.
  std::string data_dir;
  std::string wal_dir;
  Format format = Format::kEtcdpp;
  /// Accepts a snapshot with a wrong hash, or without one.
  bool skip_hash_check = false;
  /// Raises the revision of the snapshot by this amount, and marks everything below as compacted. Clients that have seen
  /// newer revisions than the snapshot's then learn that their watches cannot continue. 0 does neither.
  std::uint64_t bump_revision = 0;
  /// Leaves out the alarms. They name members of the old cluster, and would make the new one refuse writes.
  bool clear_alarms = false;
  /// Builds the temporary directory, but then removes it instead of renaming it to `data_dir`.
  bool dry_run = false;
  /// Whether to compute the hash in a second thread. The result is the same.
  bool threads = true;
  /// Restored::state_hash of another member of the new cluster. Any other state is refused with kOtherState.
  std::optional<std::uint32_t> expected_state_hash{};
  /// A directory of the caller, which may be in `data_dir`.
  std::string scratch{};
  /// If there are rows, they are restored, and there is no snapshot.
  exchange::RowSource rows{};
  /// The Raft term in which the member starts. 1 is what etcdutl writes. A higher term also changes the cluster ID (see
  /// config::restored_cluster_id), so all members need the same term.
  std::uint64_t term = 1;
};

/// What was restored.
struct Restored {
  std::string data_dir;
  NewMember member;
  /// The revision at which the new cluster begins.
  std::int64_t revision = 0;
  std::uint64_t rows = 0;
  std::uint64_t cleared_alarms = 0;
  /// Empty if etcd 3.5 or older has written the snapshot.
  std::string storage_version;
  bool auth_enabled = false;
  /// Buckets that no current version of etcd knows. They are left out.
  std::vector<std::string> foreign_buckets;
  /// What an interrupted restore had left behind. It has been removed.
  std::vector<std::string> removed_leftovers;
  /// A checksum of all that the members of a cluster must agree on: keys with their history, revisions, leases, alarms,
  /// users and roles. It does not depend on the member or on the format.
  std::uint32_t state_hash = 0;
  /// The number of users.
  std::uint64_t users = 0;
};

/// Creates the data directory of a member of a new cluster from a saved snapshot (`snapshot restore`).
///
/// Keys, revisions, leases, alarms and users are those of the snapshot; the members are those of the flags. Snapshots of
/// etcd and of etcdpp can be restored in both formats. MemberDirectory describes what a crash leaves.
///
/// Memory: a few rows and pages. Threads: one, and a second one for the hash.
/// Errors: those of SnapshotFile, NewMember and MemberDirectory; kNewerVersion and kRevisionTooLarge; exchange::Errc::kBadRow for a row
/// that no member could read.
base::Result<Restored> restore(const RestoreOptions& options, const Progress& progress = {});

/// Fails as restore() would if the flags or the directories are sure to be refused. It changes nothing. Call it before
/// long work that makes the snapshot.
base::Result<> check_restore(const RestoreOptions& options);

}  // namespace etcdpp::recovery
