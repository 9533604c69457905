#include "past_sources.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/text.h>
#include <etcdpp/objects/errc.h>
#include <etcdpp/wal/wal.h>

#include "system/offline_failure.h"

namespace etcdpp::ctl {
namespace {

std::vector<std::string> chapters_in(const std::string& place) {
  auto names = base::posix_env().list(place).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !wal::parse_chapter_name(name); });
  return names;
}

/// Returns whether the place is an archive, or the folder of one timeline.
base::Result<bool> add_archive(archive::Reader& reader, std::string place, const objects::StoreOptions& options) {
  if (!objects::is_url(place) && !base::posix_env().list(place)) return false;
  if (place.size() > 1 && place.ends_with('/')) place.pop_back();
  const std::size_t name_at = place.rfind('/') + 1;
  const auto timeline = archive::parse_timeline(place.substr(name_at));
  ETCDPP_ASSIGN(auto store, objects::open_store(timeline ? place.substr(0, name_at) : place, options));
  return reader.add(std::move(store), timeline);
}

}  // namespace

base::Result<PastSources> PastSources::open(const std::vector<std::string>& places, const Flags& flags,
                                            base::ProgressBar& progress) {
  ETCDPP_ASSIGN(const auto identities, packing::read_identities(flags.list("identity")));
  PastSources sources(identities, store_options_of(flags), progress);
  for (const std::string& place : places) {
    ETCDPP_ASSIGN(const bool has_timelines, add_archive(sources.reader, place, sources.store_options_));
    if (!chapters_in(place).empty()) {
      sources.older.push_back(place);
    } else if (!has_timelines) {
      sources.files.push_back(place);
    }
  }
  progress.clear();
  return sources;
}

base::Result<> PastSources::unpack_snapshots(const std::string& scratch, base::ProgressBar& progress) {
  for (std::string& file : files) {
    if (!needs_unpacking(file)) continue;
    const std::string directory = scratch + "/snapshot-" + std::to_string(unpacked_.size());
    ETCDPP_TRY(base::posix_env().make_directories(directory));
    auto snapshot = unpack_snapshot(file, identities_, store_options_, directory, progress);
    if (!snapshot && snapshot.error().code == objects::Errc::kNotFound) {
      snapshot.error().context.insert(0, file + " has no archive, and is no snapshot: ");
      if (!store_options_.include_deleted)
        snapshot.error().next_step =
            "Check the address. If the objects were deleted from a bucket with versioning, add --include-deleted";
    }
    if (!snapshot) return snapshot.error();
    file = unpacked_.emplace_back(*std::move(snapshot)).path;
  }
  return {};
}

std::vector<archive::Catalog*> PastSources::candidates() {
  base::Env& env = base::posix_env();
  std::vector<archive::Catalog*> all, of_cluster;
  for (archive::Catalog& catalog : reader.timelines()) {
    all.push_back(&catalog);
    for (const std::string& path : files) {
      const auto owner =
          wal::read_metadata(env, env.exists(wal::wal_directory(path)) ? wal::wal_directory(path) : path);
      if (!owner || owner->cluster_id != catalog.timeline.cluster_id) continue;
      of_cluster.push_back(&catalog);
      break;
    }
  }
  return of_cluster.empty() ? all : of_cluster;
}

bool PastSources::is_continued_by(const archive::Catalog& catalog) const {
  std::optional<wal::Moment> last;
  const auto keep_last = [&last](const wal::Moment& moment) {
    if (!last || moment.wall_milliseconds > last->wall_milliseconds) last = moment;
  };
  for (const std::string& place : older)
    for (const std::string& name : chapters_in(place))
      if (wal::parse_chapter_name(name)->cluster_id == catalog.timeline.cluster_id)
        static_cast<void>(
            wal::visit_moments(base::posix_env(), place + "/" + name + "/" + wal::kMomentsFile, keep_last));
  if (!last) return false;
  // In one history, the cluster is not behind that moment at a later time.
  const auto later = std::ranges::find_if(catalog.items, [&](const archive::Item& item) {
    return item.is_chunk() && item.end.wall_milliseconds > last->wall_milliseconds;
  });
  return later == catalog.items.end() || (later->end.index >= last->index && archive::fit_together(*last, later->end));
}

Outcome<> PastSources::choose_timeline(const std::string& wanted) {
  std::vector<archive::Catalog>& timelines = reader.timelines();
  if (wanted == kTimelineOfFormat1 ? !older.empty() : wanted.empty() && timelines.empty()) return {};
  std::string id = wanted;
  for (const std::string& path : files)
    if (const auto own = archive::read_timeline(base::posix_env(), path); own && id.empty()) id = archive::id_of(*own);
  if (!id.empty()) {
    const auto found = std::ranges::find_if(timelines, [&](const archive::Catalog& one) {
      return id == archive::id_of(one.timeline) || id == archive::folder_of(one.timeline);
    });
    if (found == timelines.end())
      return fail(kError,
                  fmt::format("the archive does not have the timeline {}{}. Add one of these:{}", readable_message(id),
                              wanted.empty() ? " of the data directory" : "", list_of_timelines()));
    timeline = &*found;
    if (!is_continued_by(*timeline)) older.clear();
    return {};
  }
  if (const auto possible = candidates();
      possible.size() == 1 && (older.empty() || is_continued_by(*possible.front()))) {
    timeline = possible.front();
    return {};
  }
  return fail(kError,
              "the archive has several timelines, from restores or from clusters that share it. Add one of these:" +
                  list_of_timelines());
}

std::string PastSources::list_of_timelines() {
  std::string text;
  if (!older.empty())
    text += fmt::format("\n  --timeline {:16}   the files archived by earlier releases", kTimelineOfFormat1);
  for (const archive::Catalog& catalog : reader.timelines()) {
    const wal::Moment& newest = catalog.items.back().end;
    text += fmt::format("\n  --timeline {}   cluster {:x}, from {} to {}, up to revision {}",
                        archive::id_of(catalog.timeline), catalog.timeline.cluster_id,
                        base::rfc3339(catalog.timeline.began_milliseconds), base::rfc3339(newest.wall_milliseconds),
                        newest.revision);
  }
  return text.empty() ? " (there is none)" : text;
}

std::string PastSources::about_objects(std::string text) const {
  for (const UnpackedSnapshot& snapshot : unpacked_)
    text = base::replaced(std::move(text), snapshot.path, snapshot.address);
  for (const auto& [path, address] : reader.origins()) text = base::replaced(std::move(text), path, address);
  return text;
}

}  // namespace etcdpp::ctl
