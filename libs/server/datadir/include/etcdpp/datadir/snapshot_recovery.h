#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// What a start does with the databases of received snapshots that a crash has left.
///
/// A snapshot of index S is accepted when the log has the marker S. The member then gives the received database the name
/// of its own one. So if the log has a marker above what the database has applied, the process ended between the two, and
/// the start completes the step. Any other received database was not accepted, or is of no use any more.
struct SnapshotRecovery {
  /// This received database takes the place of the member's own.
  std::optional<std::uint64_t> install = std::nullopt;
  /// The marker has neither a received database nor one that contains it. Nothing is removed. Either the database is lost
  /// or older, and the log still has all entries since then; or the start is refused (repair/start_checks.h).
  bool unexplained = false;

  friend bool operator==(const SnapshotRecovery&, const SnapshotRecovery&) = default;
};

/// Decides by the newest marker of the log, the consistent index of the database (0 if there is none), and the indexes of
/// the received databases.
SnapshotRecovery decide_recovery(std::uint64_t newest_marker, std::uint64_t consistent_index, const std::vector<std::uint64_t>& received);

/// Carries the decision out, and removes what is left of snapshots that were arriving. Call it at a start before the
/// database is opened. It may be repeated after a crash. Usually there is nothing to do, and it only lists two
/// directories.
base::Result<> recover_snapshot(const config::Config& config, base::Env& env, base::Logger& logger);

/// The name in member/snap of a bbolt file that is arriving. As in etcd, a start removes every file that begins like this.
inline constexpr std::string_view kBodyPrefix = "tmp";

}  // namespace etcdpp::server
