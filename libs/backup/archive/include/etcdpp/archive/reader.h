#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/archive/catalog.h>
#include <etcdpp/archive/point_in_time.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::archive {

/// Lists archives, and downloads the base snapshot and the WAL chunks that a restore needs. It never changes a store.
///
/// An object that cannot be read or verified, for whatever reason, is removed from its Catalog and reported in
/// faults(). The reader then uses another member's copy of the same entries, or an older base snapshot.
///
/// Threads: one caller. A call downloads up to eight WAL chunks and one base snapshot at a time.
/// Memory: about 120 bytes for each listed object, and a few MiB plus the largest entry for each download.
/// Errors: those of the working files; that of a store which stays unavailable or refuses every object;
/// packing::Errc::kNoIdentity if an object is encrypted and no key was given.
class Reader {
 public:
  Reader(base::Env& env, std::vector<packing::Identity> identities, base::ProgressBar& progress)
      : env_(env), identities_(std::move(identities)), progress_(progress) {}

  /// Lists a store, or only one timeline in it. Returns false if it contains no archive.
  base::Result<bool> add(std::unique_ptr<objects::Store> store, const std::optional<Timeline>& only = {});
  /// The timelines of all stores, oldest first. A timeline may have objects in several stores.
  std::vector<Catalog>& timelines() { return timelines_; }
  /// The path or URL of a timeline's folder, for messages.
  std::string address(const Catalog& catalog) const;
  /// One sentence for each object that could not be used.
  const std::vector<std::string>& faults() const { return faults_; }
  /// Maps the paths that fetch() has created to addresses in the archive, for messages. A file precedes its directory.
  const std::vector<std::pair<std::string, std::string>>& origins() const { return origins_; }

  // The following functions write to `scratch`, a directory that the caller creates and removes.

  /// Downloads the members' time records around `time`, and returns what find_point_in_time() makes of them.
  base::Result<PointInTime> around(Catalog& catalog, std::int64_t time, const std::string& scratch);

  /// Downloads a span into directories for recovery::read_history(). The first one has the base snapshot, and a new one
  /// starts after each gap in the WAL. A gap is not an error: the caller finds it in the catalog afterwards.
  base::Result<std::vector<std::string>> fetch(Catalog& catalog, Span span, const std::string& scratch);

  /// Downloads WAL chunks, and returns their time records.
  base::Result<std::vector<TimeRecord>> time_records(Catalog& catalog, const std::vector<Item>& chunks,
                                                     const std::string& scratch);

  /// Downloads and verifies every object.
  base::Result<> check_all(Catalog& catalog, const std::string& scratch);

 private:
  class Transfer;

  /// Removes the suspect base snapshots (suspects.h) from the catalogs.
  void drop_suspects();

  base::Env& env_;
  const std::vector<packing::Identity> identities_;
  base::ProgressBar& progress_;
  std::vector<std::unique_ptr<objects::Store>> stores_;
  std::vector<Catalog> timelines_;
  std::vector<Item> rejected_;
  std::set<std::string> suspect_paths_;
  std::vector<std::string> faults_;
  std::vector<std::pair<std::string, std::string>> origins_;
};

}  // namespace etcdpp::archive
