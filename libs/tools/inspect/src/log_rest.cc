#include <etcdpp/inspect/log_rest.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/inspect/database/files.h>
#include <etcdpp/inspect/database/source.h>
#include <etcdpp/inspect/log/records.h>
#include <etcdpp/inspect/running_member.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/proto/v2_request.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/wal/interpreter.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/record_data.h>
#include <etcdpp/wal/wal.h>

namespace etcdpp::inspect::database {

namespace {

/// Whether an entry asks for a change of keys, leases, alarms, users, roles or members. etcd does not always record the
/// index of other entries in its database, so they say nothing.
bool asks_for_a_change(const wal::EntryFields& entry) {
  // These are the numbers of fields in InternalRaftRequest.
  constexpr std::array<std::uint32_t, 19> kChanges = {4,    5,    6,    7,    8,    9,    10,   1000, 1011, 1100,
                                                      1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204, 1302};
  if (entry.type != raft::EntryType::kNormal) return true;
  if (proto::find_v2_request(entry.data)) return false;
  proto::WireReader reader(entry.data);
  while (reader.next())
    if (std::ranges::binary_search(kChanges, reader.number())) return true;
  return false;
}

/// The paths of the segments that may have entries after `index`.
base::Result<std::vector<std::string>> segments_after(base::Env& env, const std::string& directory, raft::Index index) {
  ETCDPP_ASSIGN(const std::vector<std::string> names, env.list(directory));
  std::vector<std::string> segments;
  for (const std::string& name : names) {
    const auto id = wal::parse_segment_name(name);
    if (!id) continue;
    if (id->index <= index) segments.clear();
    segments.push_back((std::filesystem::path(directory) / name).string());
  }
  return segments;
}

std::filesystem::path directory_above(const std::filesystem::path& path) {
  return base::parent_directory((path / ".." / "x").lexically_normal().string());
}

/// Follows the records of a log from the position of a database on.
class RestReader {
 public:
  RestReader(LogRest& rest, const FileState& database) : rest_(rest), database_(database) {}

  void add(const wal::Record& record) {
    const auto [meaning, entry, marker] = log_.add(record);
    owner_ = log_.metadata().value_or(owner_);
    if (marker) add_marker(*marker);
    if (entry) add_entry(*entry);
  }

  void finish() {
    const std::string log = "the log in " + rest_.log_directory, applied = std::to_string(rest_.database_index);
    if (!belongs_together()) {
      rest_.doubt = log + " does not belong to " + rest_.file;
      rest_.terms.clear();
      rest_.writes.clear();
      return;
    }
    const raft::Index marker = log_.highest_marker();
    rest_.log_index = std::max({rest_.database_index, marker, rest_.writes.empty() ? 0 : rest_.writes.back()});
    raft::Index commit = log_.state().commit;
    const raft::Index reached = std::max({end_, marker, commit});
    // The only voter commits whatever it has written, until it is no longer alone.
    if (votes_alone()) commit = std::max(commit, first_change_ == 0 ? rest_.last_index() : first_change_ - 1);
    rest_.committed_index = std::clamp(commit, rest_.database_index, rest_.last_index());
    if (!rest_.doubt.empty()) return;
    if (reached > rest_.last_index())
      rest_.doubt = log + " lacks entry " + std::to_string(rest_.last_index() + 1);
    else if (reached < rest_.database_index)
      rest_.doubt = log + " ends before entry " + applied + ", which the database has applied";
  }

 private:
  raft::Term term_of(raft::Index index) const {
    return index > rest_.database_index && index <= rest_.last_index() ? rest_.terms[index - rest_.database_index - 1]
                                                                       : 0;
  }

  void drop_from(raft::Index index) {
    if (index <= rest_.last_index())
      rest_.terms.resize(std::max(index - 1, rest_.database_index) - rest_.database_index);
    while (!rest_.writes.empty() && rest_.writes.back() >= index) rest_.writes.pop_back();
    if (first_change_ >= index) first_change_ = 0;
  }

  void add_marker(const wal::SnapshotMarker& marker) {
    if (marker.index == rest_.database_index) applied_term_ = marker.term;
    // A snapshot of the leader replaces the entries that were not committed, without overwriting them.
    const raft::Index commit = log_.state().commit;
    if (marker.index > std::max(commit, rest_.database_index) && term_of(marker.index) != marker.term)
      drop_from(commit + 1);
  }

  void add_entry(const wal::EntryFields& entry) {
    // An entry replaces those with its index and later ones.
    drop_from(entry.index);
    end_ = entry.index;
    if (entry.index == rest_.database_index) applied_term_ = entry.term;
    // An entry of an older term was replaced by the snapshot from which the database comes.
    if (entry.index <= rest_.database_index || entry.term < database_.term) {
      end_ = std::min(end_, rest_.database_index);
      return;
    }
    if (entry.index == rest_.last_index() + 1) rest_.terms.push_back(entry.term);
    if (asks_for_a_change(entry)) rest_.writes.push_back(entry.index);
    if (entry.type != raft::EntryType::kNormal && first_change_ == 0) first_change_ = entry.index;
  }

  bool belongs_together() const {
    if (database_.term != 0 && applied_term_ != 0 && applied_term_ != database_.term) return false;
    if (owner_.node_id == 0) return true;
    if (database_.cluster_id) return database_.cluster_id == owner_.cluster_id;
    // A database of etcd has no ids. A member that has just joined may not be listed yet, but then it has no entries.
    return database_.members.empty() || first_change_ != 0 || rest_.writes.empty() ||
           std::ranges::find(database_.members, owner_.node_id, &MemberRow::id) != database_.members.end();
  }

  bool votes_alone() const {
    const auto is_as_expected = [this](const MemberRow& member) {
      return member.is_learner != (member.id == owner_.node_id);
    };
    return std::ranges::count(database_.members, false, &MemberRow::is_learner) == 1 &&
           std::ranges::all_of(database_.members, is_as_expected);
  }

  LogRest& rest_;
  const FileState& database_;
  wal::Interpreter log_;
  wal::Metadata owner_{};
  raft::Index end_ = 0;
  /// The first change of members after the database, or 0.
  raft::Index first_change_ = 0;
  /// The term that the log gives to the last entry of the database, or 0.
  raft::Term applied_term_ = 0;
};

base::Result<> read_rest(base::Env& env, LogRest& rest, bool has_lock) {
  ETCDPP_ASSIGN(const std::vector<std::string> newest, segments_after(env, rest.log_directory, raft::kNoLimit));
  rest.in_use = !has_lock && std::ranges::any_of(newest, held_by_a_process);
  ETCDPP_ASSIGN(const FileState database, position_of_file(env, rest.file));
  rest.database_index = rest.committed_index = rest.log_index = database.consistent_index;
  ETCDPP_ASSIGN(const std::vector<std::string> segments, segments_after(env, rest.log_directory, rest.database_index));
  RestReader reader(rest, database);
  const auto add = [&reader](const wal::Record& record) -> base::Result<> {
    reader.add(record);
    return {};
  };
  for (const std::string& segment : segments) {
    ETCDPP_ASSIGN(const log::LogEnd end, log::read_records(env, segment, {}, add));
    const bool is_sound = end.ending == log::Ending::kIntact || end.ending == log::Ending::kTornTail ||
                          end.ending == log::Ending::kContradiction;
    // The end of a log that is being written may look like anything.
    if (!is_sound && !rest.in_use && rest.doubt.empty()) rest.doubt = "its log is damaged (" + end.text + ")";
  }
  reader.finish();
  return {};
}

}  // namespace

std::optional<LogRest> find_log_rest(base::Env& env, const std::string& path, const std::string& wal_dir,
                                     bool has_lock) {
  const auto file = find_database(env, path);
  if (!file) return std::nullopt;
  const std::filesystem::path name = std::filesystem::path(*file).filename();
  const std::filesystem::path member = directory_above(directory_above(*file));
  const bool has_usual_name = name == base::DataPaths::kDatabase || name == base::DataPaths::kEtcdDatabase;
  const auto engine = detect_engine(env, *file).value_or(std::nullopt);
  // Only members write the format of etcdpp, but snapshots have that of etcd.
  if (!engine || (engine == Engine::kBbolt && !has_usual_name && wal_dir.empty())) return std::nullopt;

  LogRest rest{.file = *file, .log_is_elsewhere = !wal_dir.empty()};
  const std::string own_log = (member / base::DataPaths::kWal).string();
  const bool has_own_log = has_usual_name && wal::exists(env, own_log);
  if (has_own_log || member.filename() == base::DataPaths::kMember)
    rest.data_directory = directory_above(member).string();
  if (wal_dir.empty() ? !has_own_log : !wal::exists(env, wal_dir)) {
    rest.doubt = wal_dir.empty() ? "there is no log beside " + *file : "there is no log in " + wal_dir;
    rest.doubt += ", and the writes of the last seconds before a crash are only there";
    return rest;
  }
  rest.log_directory = wal_dir.empty() ? own_log : wal_dir;
  if (const auto read = read_rest(env, rest, has_lock); !read) {
    rest.terms.clear();
    rest.writes.clear();
    rest.doubt = "the database cannot be compared with its log (" + read.error().message() + ")";
  }
  return rest;
}

base::Result<> visit_rest(base::Env& env, const LogRest& rest, raft::Index last,
                          const std::function<base::Result<>(const raft::Entry&)>& visit) {
  raft::Index next = rest.database_index + 1;
  const auto look_at = [&](const wal::Record& record) -> base::Result<> {
    if (record.type != std::to_underlying(wal::RecordType::kEntry) || next > last) return {};
    const auto entry = proto::decode_entry(record.data);
    if (!entry || entry->index != next || entry->term != rest.terms[next - rest.database_index - 1]) return {};
    ++next;
    return visit(*entry);
  };
  ETCDPP_ASSIGN(const std::vector<std::string> segments, segments_after(env, rest.log_directory, rest.database_index));
  for (const std::string& segment : segments) ETCDPP_TRY(log::read_records(env, segment, {}, look_at));
  if (next > last) return {};
  return base::Error(std::make_error_code(std::errc::io_error),
                     rest.log_directory + " does not have entry " + std::to_string(next) + " any more");
}

}  // namespace etcdpp::inspect::database
