#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/archive/reader.h>
#include <etcdpp/base/progress_bar.h>

#include "cli/flags.h"
#include "store_flags.h"
#include "system/failure.h"
#include "unpacked_snapshot.h"

namespace etcdpp::ctl {

inline constexpr FlagSpec kIdentityFlag{"identity", 0, FlagKind::kList, "",
                                        "file with the private age key that decrypts the backup"};
inline constexpr FlagSpec kTimelineFlag{
    "timeline", 0, FlagKind::kText, "",
    "ID of the timeline to use if the archive has several; `archive list` shows them"};
inline constexpr FlagSpec kLifeFlag{"life", 0, FlagKind::kText, "", "older name of --timeline"};
inline const std::string& wanted_timeline(const Flags& flags) {
  return flags.text(flags.changed("timeline") ? "timeline" : "life");
}
/// The value of --timeline for the chapters of format 1, which have no id.
inline constexpr const char* kTimelineOfFormat1 = "format-1";

/// The places that a user has named for the past of a cluster: archives, in directories or buckets, and other files.
class PastSources {
 public:
  /// Lists the archives among the places. It fetches nothing.
  static base::Result<PastSources> open(const std::vector<std::string>& places, const Flags& flags,
                                        base::ProgressBar& progress);

  /// Decides on one timeline: that of --timeline, that of a data directory among the places, or the only one. Otherwise
  /// it fails with a list.
  Outcome<> choose_timeline(const std::string& wanted);
  /// Replaces the packed snapshots among `files` by plain copies in `scratch`.
  base::Result<> unpack_snapshots(const std::string& scratch, base::ProgressBar& progress);

  /// Makes a text about working copies name the objects from which they come.
  std::string about_objects(std::string text) const;

  archive::Reader reader;
  /// The chosen timeline, or null.
  archive::Catalog* timeline = nullptr;
  /// The places that are no archives.
  std::vector<std::string> files;
  /// Archives with chapters of format 1. After choose_timeline(), only those that lead to the timeline remain.
  std::vector<std::string> older;

 private:
  PastSources(const std::vector<packing::Identity>& identities, objects::StoreOptions options,
              base::ProgressBar& progress)
      : reader(base::posix_env(), identities, progress), identities_(identities), store_options_(std::move(options)) {}
  /// The timelines to which the data directories and logs among `files` may belong.
  std::vector<archive::Catalog*> candidates();
  /// Whether `older` has the same history as the timeline.
  bool is_continued_by(const archive::Catalog& catalog) const;
  std::string list_of_timelines();

  std::vector<packing::Identity> identities_;
  objects::StoreOptions store_options_;
  std::vector<UnpackedSnapshot> unpacked_;
};

}  // namespace etcdpp::ctl
