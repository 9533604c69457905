#include <etcdpp/recovery/history.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/recovery/volumes.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "look_at.h"

namespace etcdpp::recovery {

namespace {

/// A directory that contains segments and perhaps archived databases: a chapter, or a log.
Places places_in_log_directory(const std::string& directory, const std::vector<std::string>& names) {
  Places places{directory, directory, {}};
  for (const std::string& name : names)
    if (wal::parse_archived_database_name(name)) places.databases.push_back(directory + "/" + name);
  return places;
}

/// The moments of one chapter, as far as a restore needs them.
struct ChapterTimes {
  Times times;
  raft::Index lowest = std::numeric_limits<raft::Index>::max();
  raft::Index highest = 0;
};

bool earlier(const wal::Moment& a, const wal::Moment& b) { return std::tie(a.wall_milliseconds, a.index) < std::tie(b.wall_milliseconds, b.index); }

void keep_earliest(std::optional<wal::Moment>& kept, const std::optional<wal::Moment>& other) {
  if (other && (!kept || earlier(*other, *kept))) kept = other;
}
void keep_latest(std::optional<wal::Moment>& kept, const std::optional<wal::Moment>& other) {
  if (other && (!kept || earlier(*kept, *other))) kept = other;
}

/// Whether a moment comes before the wanted state, or is that one.
bool leads_to(const wal::Moment& moment, const WantedState& wanted) {
  if (wanted.time) return moment.wall_milliseconds <= *wanted.time;
  return wanted.revision && moment.revision < *wanted.revision;
}

base::Result<ChapterTimes> read_times(base::Env& env, const std::string& chapter, const WantedState& wanted) {
  ChapterTimes found;
  const std::string path = chapter + "/" + wal::kMomentsFile;
  if (!env.exists(path)) return found;
  ETCDPP_TRY(wal::visit_moments(env, path, [&](const wal::Moment& moment) {
    found.lowest = std::min(found.lowest, moment.index);
    found.highest = std::max(found.highest, moment.index);
    keep_earliest(found.times.first, moment);
    keep_latest(found.times.last, moment);
    if (leads_to(moment, wanted)) keep_latest(found.times.before, moment);
    else if (wanted.time || wanted.revision) keep_earliest(found.times.after, moment);
  }));
  return found;
}

/// The entries among which the wanted state is.
struct Window {
  raft::Index first = 0;
  raft::Index last = std::numeric_limits<raft::Index>::max();
};

Window window_of(const Times& times, const WantedState& wanted) {
  if (wanted.index) return {*wanted.index, *wanted.index};
  Window window;
  if (times.before) window.first = times.before->index;
  if (wanted.time && times.before) window.last = times.before->index;
  else if (wanted.revision && times.after) window.last = times.after->index;
  return window;
}

/// The databases and segments of a chapter that lead to the entries of the window.
struct NeededFiles {
  std::vector<std::string> databases;
  std::vector<std::string> segments;
};

NeededFiles needed_files(const std::vector<std::string>& names, const Window& window) {
  NeededFiles needed;
  raft::Index begin = 0;
  std::vector<std::pair<wal::SegmentId, std::string>> segments;
  for (const std::string& name : names) {
    if (const auto segment = wal::parse_segment_name(name)) segments.emplace_back(*segment, name);
    const auto database = wal::parse_archived_database_name(name);
    if (!database || *database > window.first) continue;
    begin = *database;
    needed.databases = {name};
  }
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const bool ends_before = i + 1 < segments.size() && segments[i + 1].first.index <= begin;
    // The segment behind the window is read as well, because its beginning tells what was committed.
    const bool begins_behind = i > 0 && segments[i - 1].first.index > window.last;
    if (!ends_before && !begins_behind) needed.segments.push_back(segments[i].second);
  }
  return needed;
}

/// Reads one path after the other.
class HistoryReader {
 public:
  HistoryReader(base::Env& env, const WantedState& wanted, ReadOf how_much, std::string scratch, base::ProgressBar& progress)
      : env_(env), wanted_(wanted), how_much_(how_much), scratch_(std::move(scratch)), progress_(progress) {}

  /// Learns the cluster of a data directory or a log. Call it for all paths before add().
  void note_cluster(const std::string& path) {
    const std::string log = env_.exists(wal::member_directory(path)) ? wal::wal_directory(path) : path;
    if (const auto owner = wal::read_metadata(env_, log)) clusters_.insert(owner->cluster_id);
  }

  base::Result<> add(const std::string& path) {
    const auto names = env_.list(path);
    if (!names) return add_file(path);
    if (env_.exists(wal::member_directory(path))) return add_member(path);
    if (std::ranges::any_of(*names, [](const std::string& name) { return wal::parse_chapter_name(name).has_value(); })) return add_archive(path, *names);
    ETCDPP_ASSIGN(const ChapterTimes found, read_times(env_, path, wanted_));
    add_chapter(path, *names, found.times);
    return {};
  }

  /// Reads what was added. The moments of all archives are known now.
  base::Result<History> read(const std::vector<std::string>& verified) {
    const Window window = window_of(history_.times, wanted_);
    for (Source& source : sources_) {
      const std::string scratch = scratch_ + "/log-" + std::to_string(history_.members.size());
      source.places.verified = std::ranges::count(verified, source.places.directory) != 0;
      bool partial = false;
      if (how_much_ == ReadOf::kNeeded && source.chapter) {
        ETCDPP_ASSIGN(partial, leave_out(source.places, window, scratch + "-needed"));
      }
      ETCDPP_ASSIGN(MemberFiles files, look_at(env_, source.places, Running::kAccept, scratch, progress_));
      if (!files.log && files.databases.empty() && files.unreadable.empty()) return base::Error(Errc::kNoData, source.places.directory + " " + source.otherwise);
      for (std::string& why : files.unreadable) history_.left_out.push_back(std::move(why));
      files.unreadable.clear();
      if (files.log) files.log->partial = partial;
      // A chapter may have no segment yet, and the format of its databases has no place for the cluster.
      const std::string real = real_path(env_, files.directory);
      if (const auto id = wal::parse_chapter_name(real.substr(real.rfind('/') + 1)); id && source.chapter)
        for (DatabaseFacts& database : files.databases) database.state.cluster_id = id->cluster_id;
      if (files.log || !files.databases.empty()) history_.members.push_back(std::move(files));
    }
    return std::move(history_);
  }

 private:
  struct Source {
    Places places;
    /// What to say if there is nothing.
    std::string otherwise;
    bool chapter = false;
  };

  base::Result<> add_file(const std::string& path) {
    if (!env_.exists(path)) return base::Error(Errc::kNoData, path + " does not exist");
    sources_.push_back({{path, "", {path}}, "is no database"});
    return {};
  }

  base::Result<> add_member(const std::string& path) {
    Places places = places_in_data_directory(env_, path);
    if (env_.exists(base::DataPaths(path).diverged())) {
      places.databases.clear();
      history_.left_out.push_back("The database in " + path + " is not used, because its member has found that its data differ from those of the others.");
    }
    sources_.push_back({std::move(places), "has neither a log (member/wal) nor a database that can be used"});
    return {};
  }

  void add_chapter(const std::string& path, const std::vector<std::string>& names, const Times& times) {
    note(times);
    if (times.last) history_.last_moments[path] = *times.last;
    const bool has_begun = std::ranges::any_of(names, [](const std::string& name) { return wal::has_segment_suffix(name) || name.ends_with(".db"); });
    if (times.first && !has_begun) return;
    sources_.push_back({places_in_log_directory(path, names), "is no archive, data directory or log directory", true});
  }

  /// A member that has begun again without its data counts its entries from 1 again.
  base::Result<> add_archive(const std::string& path, const std::vector<std::string>& names) {
    struct Life {
      std::vector<std::pair<std::string, Times>> chapters;
      raft::Index highest = 0;
    };
    std::map<std::pair<std::uint64_t, std::uint64_t>, Life> lives;
    const bool has_named_cluster = std::ranges::any_of(names, [this](const std::string& name) {
      const auto id = wal::parse_chapter_name(name);
      return id && clusters_.contains(id->cluster_id);
    });
    for (const std::string& name : names) {
      const auto id = wal::parse_chapter_name(name);
      if (!id) continue;
      if (has_named_cluster && !clusters_.contains(id->cluster_id)) {
        history_.left_out.push_back(path + "/" + name + " is not used, because it belongs to another cluster than the logs that are named.");
        continue;
      }
      Life& life = lives[{id->cluster_id, id->member_id}];
      const std::string chapter = path + "/" + name;
      ETCDPP_ASSIGN(const ChapterTimes found, read_times(env_, chapter, wanted_));
      if (found.lowest < life.highest) {
        for (const auto& [older, times] : std::exchange(life, {}).chapters)
          history_.left_out.push_back(older + " is not used, because its member began again without its data later. To go back to the time before that, name this directory alone.");
      }
      life.highest = std::max(life.highest, found.highest);
      life.chapters.emplace_back(chapter, found.times);
    }
    for (const auto& [owner, life] : lives)
      for (const auto& [chapter, times] : life.chapters) {
        ETCDPP_ASSIGN(const auto files, env_.list(chapter));
        add_chapter(chapter, files, times);
      }
    return {};
  }

  /// Replaces the places by links to the files that are needed. Returns false if these are all.
  base::Result<bool> leave_out(Places& places, const Window& window, const std::string& links) {
    ETCDPP_ASSIGN(const auto names, env_.list(places.directory));
    const NeededFiles needed = needed_files(names, window);
    const auto segments = std::ranges::count_if(names, [](const std::string& name) { return wal::parse_segment_name(name).has_value(); });
    places.databases.clear();
    for (const std::string& name : needed.databases) places.databases.push_back(places.directory + "/" + name);
    if (needed.segments.size() == static_cast<std::size_t>(segments)) return false;
    ETCDPP_TRY(env_.make_directories(links));
    std::error_code error;
    for (const std::string& name : needed.segments) {
      std::filesystem::create_symlink(std::filesystem::absolute(places.directory + "/" + name, error), links + "/" + name, error);
      if (error) return base::Error(error, links);
    }
    places.log = links;
    return true;
  }

  void note(const Times& times) {
    keep_earliest(history_.times.first, times.first);
    keep_latest(history_.times.last, times.last);
    keep_latest(history_.times.before, times.before);
    keep_earliest(history_.times.after, times.after);
  }

  base::Env& env_;
  const WantedState wanted_;
  const ReadOf how_much_;
  const std::string scratch_;
  base::ProgressBar& progress_;
  std::set<std::uint64_t> clusters_;
  std::vector<Source> sources_;
  History history_;
};

}  // namespace

base::Result<History> read_history(base::Env& env, const std::vector<std::string>& paths, const WantedState& wanted, ReadOf how_much, const std::string& scratch,
                                   base::ProgressBar& progress, const std::vector<std::string>& verified) {
  HistoryReader reader(env, wanted, how_much, scratch, progress);
  for (const std::string& path : paths) reader.note_cluster(path);
  for (const std::string& path : paths) ETCDPP_TRY(reader.add(path));
  ETCDPP_ASSIGN(History history, reader.read(verified));
  if (history.members.empty()) {
    std::string why;
    for (const std::string& sentence : history.left_out) why += " " + sentence;
    return base::Error(Errc::kNoData, "none of the paths has a log or a database that can be used." + why);
  }
  ETCDPP_TRY(check_one_cluster(history.members));
  return history;
}

}  // namespace etcdpp::recovery
