#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <etcdpp/archive/upload.h>
#include <etcdpp/base/data_paths.h>

namespace etcdpp::archive {

/// Keeps the times of entries that are not archived yet in the file `member/ARCHIVE-TIMES`.
///
/// The WAL contains no times. Without this file, a restart during an outage of the archive would make point-in-time
/// recovery into that outage impossible. The file is not synced, so a power failure can lose its newest records.
///
/// Threads: one at a time.
class TimeJournal {
 public:
  explicit TimeJournal(const Writer& writer)
      : writer_(writer), path_(base::DataPaths::of_member_dir(writer.member_directory).archive_times()) {}

  /// Returns what the previous process saved, unless the WAL was replaced since. Call it before the WAL grows.
  std::vector<Applied> load() const;
  /// Makes `moments` the contents of the file. If they extend those of the last call, only the new ones are written.
  base::Result<> save(std::span<const Applied> moments);

 private:
  const Writer& writer_;
  const std::string path_;
  /// The number of records in the file, if known, and the raft index in the last of them.
  std::optional<std::size_t> count_;
  std::uint64_t last_index_ = 0;
};

}  // namespace etcdpp::archive
