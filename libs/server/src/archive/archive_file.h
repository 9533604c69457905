#pragma once

#include <functional>
#include <memory>
#include <string>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>

#include "chapter.h"

namespace etcdpp::server {

/// Called between two pieces of long work. It may wait, and an error ends the work.
using ArchivePace = std::function<base::Result<>()>;

/// A file of the archive that gets its name when it is complete.
///
/// Until publish() has returned, the file has a temporary name (Chapter::begin_file()), and the destructor deletes it.
/// Each MiB is synced separately, because the log may be on the same disk and would otherwise have to wait until the
/// whole file is synced. Threads: one. Errors: those of the system and of the pace.
class ArchiveFile {
 public:
  static base::Result<std::unique_ptr<ArchiveFile>> create(Chapter& chapter, const std::string& name, ArchivePace pace);
  ArchiveFile(const ArchiveFile&) = delete;
  ArchiveFile& operator=(const ArchiveFile&) = delete;

  base::Result<> add(base::BytesView bytes);
  /// Appends all of another file.
  base::Result<> add_file(base::Env& env, const std::string& path);
  /// Makes everything durable under its temporary name, where it can be read.
  base::Result<> finish();
  /// Gives the file its name, and makes the name durable. finish() must come before. No file is replaced.
  base::Result<> publish();

  const std::string& temporary_path() const { return file_.path(); }
  std::uint64_t size() const { return written_ + gathered_.size(); }

 private:
  ArchiveFile(std::string path, base::TemporaryFile file, ArchivePace pace) : path_(std::move(path)), pace_(std::move(pace)), file_(std::move(file)) {}
  base::Result<> flush();

  const std::string path_;
  const ArchivePace pace_;
  base::TemporaryFile file_;
  base::Bytes gathered_;
  std::uint64_t written_ = 0;
};

}  // namespace etcdpp::server
