#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <vector>

#include "key_file.h"
#include "undelete/target.h"

namespace etcdpp::ctl {

/// Writes the keys of a file into a cluster, a batch at a time, with the writer of `undelete`.
///
/// A key that has the value already is not written again, so a second run continues the first. Memory: one batch of
/// 1,024 keys or 8 MiB. Threads: one. Errors: those of undelete::Target.
class Importer {
 public:
  struct Options {
    bool overwrite = false;
    bool include_leased = false;
    bool dry_run = false;
  };
  enum class Fate {
    kCreated,
    kOverwritten,
    kSame,      ///< the cluster has the key with this value
    kExists,    ///< the cluster has the key with another value, which stays
    kLeased,    ///< the key had a lease, and is left out
    kTooLarge,  ///< the cluster does not accept the value
  };
  /// Receives the fate of each key. In a dry run, it is what would happen. `lost_lease`: the key had a lease, and is
  /// written without one.
  using Report = std::function<void(const base::Bytes& key, Fate fate, bool lost_lease)>;

  Importer(undelete::Target& target, const Options& options, Report report)
      : target_(target), options_(options), report_(std::move(report)) {}

  base::Result<> add(FileKey&& key);
  /// Writes the keys that add() has held back.
  base::Result<> flush();

 private:
  undelete::Target& target_;
  const Options options_;
  const Report report_;
  std::vector<FileKey> batch_;
  std::set<base::Bytes> names_;
  std::size_t bytes_ = 0;
};

}  // namespace etcdpp::ctl
