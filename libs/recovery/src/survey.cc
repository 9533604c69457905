#include <etcdpp/recovery/survey.h>

#include <algorithm>
#include <set>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/inspect/log/records.h>
#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/record_data.h>
#include <etcdpp/wal/wal.h>

#include "disputes.h"
#include "look_at.h"
#include "stopped_member.h"

namespace etcdpp::recovery {

namespace {

/// Collects the facts of a log from its records.
class LogReader {
 public:
  explicit LogReader(std::string path) { facts_.path = std::move(path); }

  base::Result<> add(const wal::Record& record) {
    switch (static_cast<wal::RecordType>(record.type)) {
      case wal::RecordType::kMetadata:
        if (const auto owner = wal::decode_metadata(record.data)) {
          facts_.member_id = owner->node_id;
          facts_.cluster_id = owner->cluster_id;
        }
        return {};
      case wal::RecordType::kState:
        if (const auto state = proto::decode_hard_state(record.data)) facts_.commit = state->commit;
        return {};
      case wal::RecordType::kSnapshot:
        if (const auto marker = wal::decode_marker(record.data); marker && marker->index > 0 && first_marker_ == 0) first_marker_ = marker->index;
        return {};
      case wal::RecordType::kEntry:
        if (const auto entry = proto::decode_entry(record.data)) add(*entry);
        return {};
      case wal::RecordType::kCrc: return {};
    }
    return {};
  }

  LogFacts finish() {
    // Otherwise, the first leader's own entry comes before the first snapshot.
    facts_.restored = first_marker_ > 0 && (first_normal_ == 0 || first_marker_ < first_normal_);
    return std::move(facts_);
  }

 private:
  void add(const raft::Entry& entry) {
    const Place place{entry.term, entry.index};
    // A newer leader has replaced the entries from here on.
    auto& runs = facts_.runs;
    while (!runs.empty() && runs.back().first >= place.index) runs.pop_back();
    if (!runs.empty() && runs.back().last >= place.index) {
      runs.back().last = place.index - 1;
      runs.back().checksums.resize(place.index - runs.back().first);
    }
    std::erase_if(facts_.changes, [&](const MemberChange& change) { return change.place.index >= place.index; });

    if (!runs.empty() && runs.back().last + 1 == place.index && runs.back().term == place.term) runs.back().last = place.index;
    else runs.push_back({place.index, place.index, place.term});
    // Each member of a new cluster writes the first changes of members itself, and the programs may spell them differently.
    runs.back().checksums.push_back(entry.type == raft::EntryType::kNormal ? base::crc32c(0, entry.data.view()) : 0);
    if (entry.type == raft::EntryType::kNormal) {
      if (first_normal_ == 0) first_normal_ = place.index;
    } else if (const auto changes = raft::decode_conf_change(entry)) {
      for (const auto& change : changes->changes) facts_.changes.push_back({place, change.type, change.node_id});
    }
  }

  LogFacts facts_;
  raft::Index first_marker_ = 0;
  raft::Index first_normal_ = 0;
};

base::Result<LogFacts> read_log(base::Env& env, const std::string& directory, const std::string& scratch, base::ProgressBar& progress) {
  namespace log = inspect::log;
  progress.begin("reading " + directory, 0);
  const log::DumpHooks hooks{.progress = [&](std::uint64_t done, std::uint64_t total) { progress.set(done, total); }, .settle = {}, .wait = {}};
  const auto read = [&](const std::string& path, LogReader& reader) {
    return log::read_records(env, path, hooks, [&](const wal::Record& record) { return reader.add(record); });
  };
  LogReader reader(directory);
  ETCDPP_ASSIGN(const log::LogEnd end, read(directory, reader));
  if (end.ending == log::Ending::kIntact || end.ending == log::Ending::kContradiction) return reader.finish();
  // This also brings back what is behind the damage.
  const std::string paths[] = {directory};
  ETCDPP_TRY(log::salvage(env, paths, scratch, {}, hooks, [](base::BytesView) { return true; }));
  LogReader salvaged(scratch);
  ETCDPP_TRY(read(scratch, salvaged));
  LogFacts facts = salvaged.finish();
  facts.damage = end.text;
  return facts;
}

/// While a member runs, it holds a lock on the newest segment of its log. Without the permission to write, nobody can tell.
bool is_running(base::Env& env, const std::string& log) {
  const auto lock = lock_stopped_member(env, log);
  return !lock && lock.error().code == Errc::kRunning;
}

std::vector<std::string> databases_in(base::Env& env, const std::string& directory) {
  std::vector<std::string> found;
  const std::string own = wal::own_directory(directory) + "/data.lmdb", snap = wal::snap_directory(directory);
  if (env.exists(own)) found.push_back(own);
  if (const auto names = env.list(snap))
    for (const std::string& name : *names)
      if (name == "db" || wal::parse_database_snapshot_name(name)) found.push_back(snap + "/" + name);
  return found;
}

/// The members that the files name.
std::set<std::uint64_t> named_members(const MemberFiles& files) {
  std::set<std::uint64_t> ids;
  if (files.log && files.log->member_id != 0) ids.insert(files.log->member_id);
  for (const DatabaseFacts& database : files.databases)
    for (const auto& member : database.state.members) ids.insert(member.id);
  return ids;
}

bool share_members(const MemberFiles& a, const MemberFiles& b) {
  const std::set<std::uint64_t> ids = named_members(a);
  return std::ranges::any_of(named_members(b), [&ids](std::uint64_t id) { return ids.contains(id); });
}

/// Two logs of one cluster have the same entry wherever they have the same index and term.
std::optional<Place> first_difference(const LogFacts& a, const LogFacts& b) {
  for (const TermRun& mine : a.runs) {
    for (const TermRun& other : b.runs) {
      if (mine.term != other.term) continue;
      const raft::Index end = std::min(mine.first + mine.checksums.size(), other.first + other.checksums.size());
      for (raft::Index index = std::max(mine.first, other.first); index < end; ++index)
        if (mine.checksums[index - mine.first] != other.checksums[index - other.first]) return Place{mine.term, index};
    }
  }
  return std::nullopt;
}

}  // namespace

Places places_in_data_directory(base::Env& env, const std::string& directory) { return {directory, wal::wal_directory(directory), databases_in(env, directory)}; }

base::Result<MemberFiles> look_at(base::Env& env, const Places& places, Running running, const std::string& scratch, base::ProgressBar& progress) {
  MemberFiles files{.directory = places.directory, .log = {}, .databases = {}, .unreadable = {}};
  const base::Error refused(Errc::kRunning, places.directory + ": stop the member first, or name a copy of its directory");
  if (running == Running::kRefuse && is_running(env, places.log)) return refused;
  if (wal::exists(env, places.log)) {
    if (auto facts = read_log(env, places.log, scratch, progress)) files.log = std::move(*facts);
    else files.unreadable.push_back("The log in " + places.log + " cannot be read: " + facts.error().message() + ".");
  }
  for (const std::string& path : places.databases) {
    const auto state = inspect::database::state_of_file(env, path, progress);
    if (!state) files.unreadable.push_back("The database " + path + " cannot be read: " + state.error().message() + ".");
    else if (state->in_use && running == Running::kRefuse) return refused;
    else if (state->in_use) files.unreadable.push_back("The database " + path + " is not used, because a member writes to it.");
    // A start that was refused has left an empty one.
    else if (state->consistent_index > 0 || !state->members.empty() || !state->damage.empty()) files.databases.push_back({path, *state});
  }
  progress.clear();
  return files;
}

std::optional<Place> LogFacts::end() const {
  if (runs.empty()) return std::nullopt;
  return Place{runs.back().term, runs.back().last};
}

raft::Term LogFacts::term_of(raft::Index index) const {
  for (const TermRun& run : runs)
    if (run.first <= index && index <= run.last) return run.term;
  return 0;
}

raft::Index LogFacts::unbroken_from(raft::Index index) const {
  raft::Index first = index;
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    if (run->first > first) continue;
    if (run->last + 1 < first) break;
    first = run->first;
  }
  return first;
}

std::uint64_t MemberFiles::member_id() const {
  if (log && log->member_id != 0) return log->member_id;
  for (const DatabaseFacts& database : databases)
    if (database.state.member_id) return *database.state.member_id;
  return 0;
}

std::uint64_t MemberFiles::cluster_id() const {
  if (log && log->cluster_id != 0) return log->cluster_id;
  for (const DatabaseFacts& database : databases)
    if (database.state.cluster_id) return *database.state.cluster_id;
  return 0;
}

const DatabaseFacts* MemberFiles::newest_database() const {
  const auto newest = std::ranges::max_element(databases, {}, &DatabaseFacts::place);
  return newest == databases.end() ? nullptr : &*newest;
}

base::Result<> check_one_cluster(const std::vector<MemberFiles>& members) {
  for (std::size_t i = 1; i < members.size(); ++i) {
    const MemberFiles &first = members[0], &other = members[i];
    const std::uint64_t a = first.cluster_id(), b = other.cluster_id();
    // Without its log, the directory of an etcd member does not tell its cluster. Its list of members does.
    if (a == b ? a != 0 || share_members(first, other) : (a == 0 || b == 0) && share_members(first, other)) {
      for (std::size_t j = 0; j < i; ++j) {
        const auto place = members[j].log && other.log ? first_difference(*members[j].log, *other.log) : std::nullopt;
        if (!place) continue;
        return base::Error(Errc::kOtherCluster, members[j].directory + " and " + other.directory + " have different entries with the index " + std::to_string(place->index) + " of term " +
                                                    std::to_string(place->term) + ", although both belong to cluster " + base::hex(a) + ". So two clusters have been started from one snapshot, or one by --force-new-cluster. Name only the "
                                                    "directories of one, and then recover the other into another --output; the two get different ids");
      }
      continue;
    }
    const auto name = [](std::uint64_t id) { return id == 0 ? std::string("another one") : base::hex(id); };
    return base::Error(Errc::kOtherCluster, first.directory + " belongs to cluster " + name(a) + ", and " + other.directory + " to " + name(b) +
                                                "; name only the directories of the cluster that you want back");
  }
  return {};
}

base::Result<std::vector<MemberFiles>> survey(base::Env& env, const std::vector<std::string>& directories, const std::string& scratch, base::ProgressBar& progress) {
  std::vector<MemberFiles> members;
  for (const std::string& directory : directories) {
    ETCDPP_ASSIGN(MemberFiles files, look_at(env, places_in_data_directory(env, directory), Running::kRefuse, scratch + "/log-" + std::to_string(members.size()), progress));
    if (!files.log && files.databases.empty() && files.unreadable.empty())
      return base::Error(Errc::kNoData, directory + " has neither a log (member/wal) nor a database (member/etcdpp/data.lmdb or member/snap/db); name the directory that was the member's --data-dir");
    members.push_back(std::move(files));
  }
  ETCDPP_TRY(check_one_cluster(members));
  find_disputes(env, members, progress);
  return members;
}

}  // namespace etcdpp::recovery
