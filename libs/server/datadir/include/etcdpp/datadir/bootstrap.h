#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/mvcc/view.h>
#include <etcdpp/raft/raw_node.h>
#include <etcdpp/raft/storage.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/state/applied_state.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

/// The durable parts of a member, after they were opened and compared with each other, and the start values for raft.
struct Bootstrapped {
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  std::unique_ptr<AppliedState> applied;
  std::unique_ptr<wal::Wal> log;
  /// They agree with the log. If they have a floor, raft must get it.
  std::unique_ptr<repair::PromiseFile> promises;
  std::unique_ptr<raft::MemoryStorage> raft_storage;
  /// The members of a new cluster, for raft's bootstrap entries. It is empty after a restart.
  std::vector<raft::Peer> bootstrap_peers;
  std::uint64_t snapshot_index = 0;
};

/// The ids that a running cluster has given to a new member.
struct Joining {
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  /// The others, which are the way to the leader until this member has the log.
  std::vector<MemberRecord> others{};
};

struct BootstrapOptions {
  const config::Config& config;
  base::Env& env;
  const base::Clock& clock;
  base::Logger& logger;
  /// For the AppliedState.
  mvcc::Views& views;
  SharedLessor& lessor;
  mvcc::CommitObserver* observer = nullptr;
  wal::Options wal{};
  /// Whether a second thread may be used while reading.
  bool threads = false;
  /// Set for a member that was added to a running cluster. It starts with an empty log, and gets everything from the
  /// leader.
  std::optional<Joining> joining{};
};

/// Creates the files of a new member, or opens those of the data directory. As in etcd, all bootstrap flags are ignored
/// if there is a log already. The directory of a stopped etcd member is taken over (see takeover.h), and a repair that
/// has begun is continued (see self_repair.h).
///
/// The following cases are refused with a single line that says what to do: the directory belongs to another member (also if only the
/// flags tell it), or has a newer format; there is a log without its database, or a database without its log; the log ends before the last
/// entry that the database has applied, or before what the promises record (unless `force_truncate_wal` is set); the member was removed from the cluster.
base::Result<Bootstrapped> bootstrap(const BootstrapOptions& options);

/// The members as the promises keep them. Nothing while `self` is not among them, as on the way through an old log.
std::optional<std::vector<MemberRecord>> members_to_promise(const Membership& membership, std::uint64_t self);

}  // namespace etcdpp::server
