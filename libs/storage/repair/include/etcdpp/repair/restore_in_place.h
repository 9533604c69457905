#pragma once

#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::repair {

/// Describes a WAL that `snapshot restore` has written, and to which no entry has been appended since.
///
/// An operator may have copied restored files over `member/wal` and `member/snap`. The old member's promises file
/// (promises.h) is then still there. If the restore used the old cluster token, both have the same ids.
struct FreshRestore {
  wal::Metadata owner;
  raft::HardState state;
};

/// A restore writes its entries and its database in this term. Every leader has a later one.
inline constexpr raft::Term kRestoreTerm = 1;

/// Checks whether the WAL still ends at `index`, the last entry of a restored database. The result is empty if it does
/// not, or cannot be read. No file is changed. An empty `wal_dir` means `member/wal`.
std::optional<FreshRestore> find_fresh_restore(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                                               raft::Index index);

/// Updates the promises file for the restored member. If the ids differ, the old contents are dropped. Otherwise, the
/// term does not go back, and the WAL is marked as incomplete (known_loss.h), because it lacks entries that the member
/// has acknowledged to the old cluster. The call can be repeated after a crash.
base::Result<> adopt_restore(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                             const FreshRestore& restore);

}  // namespace etcdpp::repair
