#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/archive/names.h>
#include <etcdpp/objects/store.h>
#include <etcdpp/packing/age_keys.h>

namespace etcdpp::archive {

/// An object to download. A WAL chunk must continue the entry `previous_index`, whose request id is
/// `previous_request` if that is known.
struct FetchJob {
  Item item;
  std::uint64_t previous_index = 0;
  std::optional<std::uint64_t> previous_request{};
  /// Verifies the SHA-256 of a base snapshot even if that is slow, and the checksum of zstd already covers it.
  bool always_hash = false;
};

struct FetchedObject {
  base::Result<> status{};
  /// The error comes from the working file, so another copy of the object would not help.
  bool failed_locally = false;
  /// The unpacked object. The file is reused for a later job unless the caller renames it.
  std::string path{};
  /// The time records of a WAL chunk.
  std::vector<wal::Moment> moments{};
};

/// Downloads, unpacks and verifies objects of one timeline in parallel.
///
/// Each thread streams one object at a time into its own working file, which bounds memory and disk space.
/// Threads: one caller; cancel() may be called from any thread.
class Fetcher {
 public:
  struct Options {
    base::Env& env;
    const std::vector<packing::Identity>& identities;
    /// Indexed by Item::store. The constructor clones them.
    const std::vector<std::unique_ptr<objects::Store>>& stores;
    Timeline timeline;
    /// The paths of the working files begin with this. The destructor removes them.
    std::string path_prefix;
    unsigned threads;
    /// Is told of downloaded bytes, from any thread.
    std::function<void(std::uint64_t bytes)> progress;
  };
  explicit Fetcher(Options options);
  ~Fetcher();

  /// Returns whether to go on with the remaining jobs.
  using Consumer = std::function<base::Result<bool>(const Item&, const FetchedObject&)>;
  /// Passes the results to `consume` one at a time, in the order of the jobs. Errors: those of `consume`.
  base::Result<> run(std::span<const FetchJob> jobs, const Consumer& consume);
  /// Fetches one object in the calling thread.
  FetchedObject fetch(const FetchJob& job, unsigned thread = 0);
  /// Makes running downloads fail with objects::Errc::kCancelled.
  void cancel() { cancelled_ = true; }

 private:
  std::string working_file(unsigned thread) const { return options_.path_prefix + std::to_string(thread); }
  base::Result<> download(const FetchJob& job, objects::Store& store, FetchedObject& fetched) const;

  const Options options_;
  std::atomic<bool> cancelled_ = false;
  /// The handles of each thread.
  std::vector<std::vector<std::unique_ptr<objects::Store>>> stores_;
};

}  // namespace etcdpp::archive
