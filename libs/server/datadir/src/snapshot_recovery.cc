#include <etcdpp/datadir/snapshot_recovery.h>

#include <algorithm>

#include <etcdpp/backend/received_database.h>
#include <etcdpp/repair/start_checks.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::server {

namespace {

/// etcdpp names such a file `tmp-<index>`, and etcd `tmp<number>`.
bool is_body(std::string_view name) {
  if (!name.starts_with(kBodyPrefix)) return false;
  name.remove_prefix(kBodyPrefix.size());
  constexpr std::size_t kIndexDigits = 16;
  if (name.starts_with('-')) return name.size() == 1 + kIndexDigits && name.find_first_not_of("0123456789abcdef", 1) == std::string_view::npos;
  return !name.empty() && name.find_first_not_of("0123456789") == std::string_view::npos;
}

base::Result<> remove_bodies(const config::Config& config, base::Env& env, base::Logger& logger) {
  const std::string directory = config.snap_dir();
  ETCDPP_ASSIGN(const auto names, env.list(directory));
  for (const std::string& name : names) {
    if (!is_body(name)) continue;
    ETCDPP_TRY(env.remove(directory + "/" + name));
    logger.info("removed a snapshot that had not arrived completely", {{"path", directory + "/" + name}});
  }
  return {};
}

}  // namespace

SnapshotRecovery decide_recovery(std::uint64_t newest_marker, std::uint64_t consistent_index, const std::vector<std::uint64_t>& received) {
  if (newest_marker <= consistent_index) return {};
  if (std::ranges::find(received, newest_marker) != received.end()) return {.install = newest_marker};
  return {.unexplained = true};
}

base::Result<> recover_snapshot(const config::Config& config, base::Env& env, base::Logger& logger) {
  const std::string data_dir = config.effective_data_dir();
  ETCDPP_TRY(remove_bodies(config, env, logger));
  ETCDPP_ASSIGN(const auto received, backend::received_databases(env, data_dir));
  if (!received.empty()) {
    ETCDPP_ASSIGN(const wal::SnapshotMarker newest, wal::newest_snapshot(env, config.effective_wal_dir()));
    ETCDPP_ASSIGN(const repair::DatabasePosition database, repair::read_database_position(env, data_dir));
    const SnapshotRecovery recovery = decide_recovery(newest.index, database.index, received);
    if (recovery.unexplained) return {};
    if (recovery.install) {
      ETCDPP_TRY(backend::install_received(env, data_dir, *recovery.install));
      logger.info("Recovering from snapshot backend: completed the installation of a snapshot that another member had sent",
                  {{"snapshot-index", *recovery.install}, {"replaced-index", database.index}});
    }
  }
  ETCDPP_ASSIGN(const std::size_t removed, backend::remove_received(env, data_dir));
  if (removed != 0) logger.info("removed databases of snapshots that were not accepted before the process ended", {{"files", removed}});
  return {};
}

}  // namespace etcdpp::server
