#include "start_checks.h"

#include <algorithm>
#include <system_error>

#include <fmt/format.h>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/database_file.h>
#include <etcdpp/backend/received_database.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/exchange/import.h>
#include <etcdpp/inspect/database/files.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/promises.h>
#include <etcdpp/repair/restore_in_place.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/remains.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::inspect {

namespace {

using About = Objection::About;
using Objected = base::Result<std::optional<Objection>>;

base::Result<> read_as_takeover(base::Env& env, const std::string& file) {
  ETCDPP_ASSIGN(const auto import, exchange::Import::open(env, file));
  return import->copy_to([](backend::Bucket, base::BytesView, base::BytesView) { return base::Result<>(); });
}

base::Result<> read_as_backend(base::Env& env, const std::string& file) {
  const base::Error wrong(std::make_error_code(std::errc::io_error));
  ETCDPP_ASSIGN(const auto opened, backend::DatabaseFile::open(env, file));
  ETCDPP_TRY(opened->pages().verify());
  ETCDPP_ASSIGN(const auto identity, opened->identity());
  if (!identity.format_version || !identity.cluster_id || !identity.member_id) return wrong;
  for (const backend::Bucket bucket : backend::kBuckets)
    ETCDPP_TRY(opened->scan_bucket(bucket, [&](const auto& row) { return row.intact ? base::Result<>() : wrong; }));
  return {};
}

bool is_of_etcdpp(const std::string& file) {
  return file.ends_with(".lmdb");
}

/// A reader that lacks a permission has found no damage.
Objected objection_for(const base::Error& error) {
  if (base::is_system_error(error) && !base::is_corrupt_or_unreadable(error)) return error;
  // The verdict has its own commands.
  const std::string message = error.message();
  return Objection{About::kLog, "the log is damaged (" + message.substr(0, message.find("; to see what")) + ")"};
}

/// The database with which a start goes on. A crash may have interrupted the installation of a received one.
std::string database_at_start(base::Env& env, const MemberFiles& files, raft::Index newest_marker) {
  const std::string received = wal::own_directory(files.data_dir) + "/" + backend::received_file(newest_marker);
  return env.exists(received) ? received : files.database;
}

std::optional<Objection> object_to_database(base::Env& env, const MemberFiles& files, const database::FileState& state,
                                            const wal::Metadata& owner) {
  if (!is_of_etcdpp(files.database)) {
    if (state.members.empty() || std::ranges::count(state.members, owner.node_id, &database::MemberRow::id) > 0)
      return std::nullopt;
    return Objection{About::kPair, fmt::format("the log belongs to member {:x}, which {} does not list", owner.node_id,
                                               files.database)};
  }
  const auto file = backend::DatabaseFile::open(env, files.database);
  const auto identity = file ? (*file)->identity() : file.error();
  if (identity && identity->format_version > backend::kFormatVersion)
    return Objection{About::kPair, files.database + " has the format of a later release"};
  if (state.member_id != owner.node_id || state.cluster_id != owner.cluster_id)
    return Objection{
        About::kPair,
        fmt::format("the log belongs to member {:x} of cluster {:x}, but the database to {:x} of {:x}", owner.node_id,
                    owner.cluster_id, state.member_id.value_or(0), state.cluster_id.value_or(0))};
  const std::string of_etcd = base::DataPaths(files.data_dir).etcd_database();
  const raft::Index theirs = database::position_of_file(env, of_etcd).value_or(database::FileState()).consistent_index;
  if (theirs == 0 || theirs == state.consistent_index) return std::nullopt;
  return Objection{About::kPair, fmt::format("there are two databases: {} has entry {}, and {} has entry {}",
                                             files.database, state.consistent_index, of_etcd, theirs)};
}

/// A log that has lost its last segment or its last vote looks whole by itself.
Objected object_with_promises(base::Env& env, const MemberFiles& files, const wal::ReadResult& log) {
  const auto promises = repair::read_promises(env, files.data_dir).value_or(std::nullopt);
  if (!promises || promises->member_id != log.metadata.node_id || promises->cluster_id != log.metadata.cluster_id)
    return std::nullopt;
  ETCDPP_ASSIGN(const std::uint64_t newest, wal::newest_segment(env, files.log_directory));
  if (newest >= promises->segment && !promises->exceed(log.hard_state)) return std::nullopt;
  return Objection{About::kLog,
                   fmt::format("the log has lost its end: it has segment {:x} and term {}, but the member had reached "
                               "segment {:x} and term {}, or had voted",
                               newest, log.hard_state.term, promises->segment, promises->term)};
}

Objected object_to_log(base::Env& env, const MemberFiles& files, const database::FileState& state) {
  const raft::Index applied = state.consistent_index;
  const auto start = wal::find_start(env, files.log_directory, applied);
  if (!start &&
      (start.error().code == wal::Errc::kSnapshotNotFound || start.error().code == wal::Errc::kSliceOutOfRange))
    return Objection{About::kDatabase,
                     (files.database.empty() ? "the database is missing" : "the database is older than the log") +
                         (": " + start.error().context)};
  if (!start) return objection_for(start.error());
  const auto read = wal::read_all(env, files.log_directory, start->marker);
  if (!read) return objection_for(read.error());
  const raft::Index end = read->entries.empty() ? start->marker.index : read->entries.back().index;
  if (const raft::Index synced = std::max(applied, read->hard_state.commit); end < synced)
    return Objection{About::kLog, fmt::format("the log has lost synced data: it ends at entry {}, but entry {} was {}",
                                              end, synced, synced == applied ? "applied" : "committed")};
  const auto entry = std::ranges::find(read->entries, applied, &raft::Entry::index);
  if (state.term != 0 && entry != read->entries.end() && entry->term != state.term)
    return Objection{About::kPair,
                     fmt::format("the database has applied entry {} of term {}, but in the log that entry has term {}",
                                 applied, state.term, entry->term)};
  return object_with_promises(env, files, *read);
}

}  // namespace

bool start_reads_database(base::Env& env, const std::string& file) {
  return (is_of_etcdpp(file) ? read_as_backend(env, file) : read_as_takeover(env, file)).has_value();
}

bool is_restored_in_place(base::Env& env, const MemberFiles& files) {
  const auto old = repair::read_promises(env, files.data_dir).value_or(std::nullopt);
  if (!old || files.log_directory.empty()) return false;
  const std::string of_etcd = base::DataPaths(files.data_dir).etcd_database();
  const std::string file = env.exists(of_etcd) ? of_etcd : files.database;
  const auto state = database::position_of_file(env, file);
  if (!state || state->term != repair::kRestoreTerm) return false;
  const auto restore = repair::find_fresh_restore(env, files.data_dir, files.log_directory, state->consistent_index);
  if (!restore || !start_reads_database(env, file)) return false;
  return old->exceed(restore->state) || old->floor || repair::KnownLoss(env, files.data_dir, files.log_directory).any();
}

Objected find_objection(base::Env& env, const MemberFiles& files) {
  const auto owner = wal::read_metadata(env, files.log_directory);
  if (!owner) return objection_for(owner.error());
  if (files.database.empty()) return object_to_log(env, files, {});
  MemberFiles used = files;
  if (!backend::received_databases(env, files.data_dir).value_or(std::vector<std::uint64_t>()).empty())
    if (const auto marker = wal::newest_snapshot(env, files.log_directory))
      used.database = database_at_start(env, files, marker->index);
  ETCDPP_ASSIGN(const database::FileState state, database::position_of_file(env, used.database));
  if (auto objection = object_to_database(env, used, state, *owner)) return objection;
  return object_to_log(env, used, state);
}

}  // namespace etcdpp::inspect
