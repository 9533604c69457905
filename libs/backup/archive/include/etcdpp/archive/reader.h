#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/archive/catalog.h>
#include <etcdpp/base/progress_bar.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::archive {

/// Reads archives, and turns what a restore needs into plain files. It changes no store.
///
/// An object that was changed, is cut or has vanished leaves its Catalog, and is named in faults(). The objects of
/// other members, or an older database, then take its place if they can.
///
/// Threads: one. Memory: 120 bytes for each object, and the largest entry.
/// Errors: those of the stores and the system, and packing::Errc::kNoIdentity if there is no identity at all.
class Reader {
 public:
  Reader(base::Env& env, std::vector<packing::Identity> identities, base::ProgressBar& progress)
      : env_(env), identities_(std::move(identities)), progress_(progress) {}

  /// Lists a store, or only the folder of one timeline in it. Returns false if it has no object of an archive.
  base::Result<bool> add(std::unique_ptr<objects::Store> store, const std::optional<Timeline>& only = {});
  /// The oldest comes first. A timeline may have objects in several stores.
  std::vector<Catalog>& timelines() { return timelines_; }
  /// What users call the folder of a timeline.
  std::string address(const Catalog& catalog) const;
  /// One whole sentence for each object that could not be used.
  const std::vector<std::string>& faults() const { return faults_; }
  /// Each path that fetch() has made, and the address from which it comes. A file comes before its directory.
  const std::vector<std::pair<std::string, std::string>>& origins() const { return origins_; }

  // The following work in `scratch`, a directory that the caller has created and removes.

  /// The highest state that some member had at a time, and the next one.
  struct Around {
    std::optional<wal::Moment> before;
    std::optional<wal::Moment> after;
  };
  base::Result<Around> around(Catalog& catalog, std::int64_t time, const std::string& scratch);

  /// Fetches a span, and returns directories as recovery::read_history() takes them. The first has the database, and
  /// another begins after each gap. Afterwards, the catalog tells whether the span is whole.
  base::Result<std::vector<std::string>> fetch(Catalog& catalog, Span span, const std::string& scratch);

  /// Reads and verifies every object.
  base::Result<> check_all(Catalog& catalog, const std::string& scratch);

 private:
  /// The last entry of a log that is being fetched, and its request if that is known.
  struct End {
    std::uint64_t index = 0;
    std::optional<std::uint64_t> request{};
  };

  base::Result<> download(const Timeline& timeline, const Item& item, const std::string& path);
  base::Result<> get_snapshot(const Timeline& timeline, const Item& item, const std::string& path);
  /// Verifies the chunk, and that it has the history of `end`. It adds its moments to `moments`.
  base::Result<> get_chunk(const Timeline& timeline, const Item& item, const End& end, const std::string& path,
                           std::vector<wal::Moment>& moments);
  /// Returns whether the item was read. If the fault is its own, it is given up.
  base::Result<bool> accept(Catalog& catalog, const Item& item, const base::Result<>& read);
  /// These return the last entry that they have reached.
  base::Result<std::uint64_t> fetch_snapshot(Catalog& catalog, std::uint64_t from, const std::string& directory);
  base::Result<std::uint64_t> fetch_log(Catalog& catalog, Span span, const std::string& directory);

  base::Env& env_;
  const std::vector<packing::Identity> identities_;
  base::ProgressBar& progress_;
  std::vector<std::unique_ptr<objects::Store>> stores_;
  std::vector<Catalog> timelines_;
  std::vector<std::string> faults_;
  std::vector<std::pair<std::string, std::string>> origins_;
};

}  // namespace etcdpp::archive
