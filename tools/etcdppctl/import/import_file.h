#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include <etcdpp/base/progress_bar.h>

#include "key_file.h"

namespace etcdpp::ctl {

/// The file of `etcdppctl import`, which can be read more than once. One owner.
class ImportFile {
 public:
  /// "-" is the standard input. A pipe is first copied into a file in TMPDIR that has no name, so nothing stays behind.
  /// Errors: those of the system, with a complete sentence.
  static base::Result<ImportFile> open(const std::string& path, base::ProgressBar& progress);

  /// Visits all keys, and shows that as `what`. Errors: those of read_key_file().
  base::Result<> read(const std::string& what, base::ProgressBar& progress, const VisitKey& visit);

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  using File = std::unique_ptr<std::FILE, Close>;

  ImportFile(File file, std::uint64_t size) : file_(std::move(file)), size_(size) {}

  File file_;
  /// What is appended later is not read, because nobody has checked it.
  std::uint64_t size_;
};

}  // namespace etcdpp::ctl
