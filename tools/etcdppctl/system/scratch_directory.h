#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/work_directory.h>
#include <etcdpp/recovery/volumes.h>

#include "interruption.h"

namespace etcdpp::ctl {

/// A directory for unfinished work that disappears at the end, whatever the end is.
///
/// It is on the file system on which the result will be. That is `<result>/<name>` if the result is a directory that
/// exists, because that may be a mount point in a parent that cannot be written. Otherwise it is `<result>.<name>`. If
/// something else has that name, the directory gets another one (base::TemporaryDirectory).
///
/// SIGINT, SIGTERM and SIGHUP end the process at once, whatever it is doing; the directory is removed before. After a
/// SIGKILL, base::WorkDirectory removes it. It remains only if the whole machine or container stops. The next one for
/// the same result then knows it by its lock file, and removes it, unless something has been put into it or is to be
/// read from it. The lock also keeps two processes from making one result. Threads: the main one.
class ScratchDirectory {
 public:
  struct Purpose {
    /// The directory that the work will create or fill.
    std::string result;
    /// For example "recovering".
    std::string name;
    /// The paths that the work reads.
    std::vector<std::string> inputs{};
    /// If the place of the result cannot be written, a dry run works in the system's directory for temporary files.
    bool dry_run = false;
  };
  static base::Result<std::unique_ptr<ScratchDirectory>> create(const Purpose& purpose);
  /// For work without a result.
  static base::Result<std::unique_ptr<ScratchDirectory>> in_tmpdir(const std::string& name, const std::vector<std::string>& inputs = {});
  ~ScratchDirectory();

  /// An empty directory for the work.
  const std::string& path() const { return path_; }
  /// The directory that has path() and the lock file.
  const std::string& outer_path() const { return directory_->path(); }
  /// For a dry run that had to work elsewhere: a line that says why the real run would fail. Otherwise, it is empty.
  const std::string& warning() const { return warning_; }

  /// Runs `work`, which a signal must not interrupt. The signal counts afterwards.
  base::Result<> without_interruption(const std::function<base::Result<>()>& work);
  /// Makes a directory below path() the result, durably. If the result exists, it gets the entries of that directory.
  /// Nothing is replaced, and after an error the result is as it was.
  base::Result<> publish(const std::string& finished) const;

 private:
  explicit ScratchDirectory(std::string result) : result_(std::move(result)) {}
  base::Result<> take(const std::string& stem, const std::string& suffix);

  base::Env& env_ = base::posix_env();
  const std::string result_;
  recovery::NewDirectories parents_{env_};
  std::unique_ptr<base::WorkDirectory> directory_;
  std::unique_ptr<base::File> lock_;
  std::string path_, warning_;
  Interruption interruption_{[this] {
    if (directory_) directory_->remove_now();
  }};
};

}  // namespace etcdpp::ctl
