#pragma once

#include <optional>
#include <string>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/wal/record_data.h>

namespace etcdpp::repair {

/// The files that `snapshot restore` has written, while the WAL has no later entry.
///
/// An operator may have copied them over `member/wal` and `member/snap`. The promises of the old member are then still
/// there, and with the old cluster token they have the same ids.
struct FreshRestore {
  wal::Metadata owner;
  raft::HardState state;
};

/// A restore writes its entries and its database in this term. Every leader has a later one.
inline constexpr raft::Term kRestoreTerm = 1;

/// Finds out whether the WAL ends with a restored database that has applied `index` in kRestoreTerm. It changes
/// nothing, and finds nothing in files that it cannot read. An empty `wal_dir` is `member/wal`.
std::optional<FreshRestore> find_fresh_restore(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                                               raft::Index index);

/// Fits the old promises to the restored files. Those of another id are dropped. Those of the same id keep their term,
/// and the WAL is fenced, because it lacks what the old cluster relies on. The call can be repeated after a crash.
base::Result<> adopt_restore(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                             const FreshRestore& restore);

}  // namespace etcdpp::repair
