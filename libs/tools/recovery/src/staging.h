#pragma once

#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/recovery/volumes.h>

#include "renamings.h"

namespace etcdpp::recovery {

/// The places where a data directory and its log are built before they get their names.
///
/// A directory that does not exist yet is built in `<directory>.restoring`. One that exists may be a mount point, which
/// cannot be renamed, and its parent may be read-only. So it is filled from `<directory>/restoring`. A log that will be
/// on the file system of the data directory, and within it, is built with the data. Any other log has its own place.
///
/// Each place has a lock file, so that two restores do not write into one place, and so that nothing is taken for a
/// leftover that is not one. A crash can come between two renamings. The next Staging takes back what has got its
/// final name by then, if it is unchanged (renamings.h). Nothing else is ever removed from a final place.
///
/// Threads: one. Errors: kExists, kBusy, invalid_argument if the log would be in the way of the data, and those of the
/// system.
class Staging {
 public:
  /// What gets its name first, if the log and the data cannot get theirs together.
  enum class First { kData, kLog };

  /// Paths of the caller. Either may be empty.
  struct Neighbours {
    /// The file from which the directory is made. A leftover that contains it is not removed.
    std::string source;
    /// A directory that does not count if it is in the data directory.
    std::string scratch;
  };

  /// An empty `wal_dir` is `<data_dir>/member/wal`.
  static base::Result<std::unique_ptr<Staging>> create(base::Env& env, const std::string& data_dir,
                                                       const std::string& wal_dir, First first,
                                                       const Neighbours& neighbours = {});
  /// Fails if create() is sure to refuse these directories. It changes nothing.
  static base::Result<> check(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                              const Neighbours& neighbours);
  /// Removes everything unless publish() has succeeded.
  ~Staging();

  /// The directories to write to.
  const std::string& data_dir() const { return data_.path; }
  const std::string& wal_dir() const { return unfinished_log_; }

  /// Makes the names durable, and gives the directories their final names. Their contents must be on disk.
  base::Result<> publish();

  /// What an interrupted restore had left in these places.
  const std::vector<std::string>& removed() const { return removed_; }

 private:
  struct Place {
    std::string path;
    /// The lock file, for as long as the place has to be removed.
    std::unique_ptr<base::File> lock;
  };

  Staging(base::Env& env, const std::string& data_dir, const std::string& wal_dir, First first,
          const Neighbours& neighbours);
  /// Where an interrupted restore may have worked. The places of the data come first.
  std::vector<std::string> possible_places() const;
  /// The name in the data directory below which the log will be, or nothing if it will be elsewhere.
  std::string log_branch() const;
  base::Result<> check_layout() const;
  base::Result<> check_targets() const;
  /// Checks that a directory has nothing but the way to the log.
  base::Result<> check_unused(const std::string& directory, const std::string& advice) const;
  base::Result<> remove_leftover(const std::string& path);
  base::Result<> take_places();
  base::Result<> take(Place& place, const std::string& path);
  base::Result<> clear(const std::string& path, std::unique_ptr<base::File> lock);
  /// Adds the renamings after which `to` has what `from` has now.
  base::Result<> plan(const std::string& from, const std::string& to, std::vector<Renaming>& renamings) const;

  base::Env& env_;
  /// These are real paths.
  const std::string data_dir_, member_dir_, wal_dir_;
  const Neighbours neighbours_;
  const First first_;
  NewDirectories made_;
  Place data_, log_;
  std::string unfinished_log_;
  /// Whether the place of the data becomes the data directory.
  bool whole_ = false;
  std::vector<std::string> removed_;
};

}  // namespace etcdpp::recovery
