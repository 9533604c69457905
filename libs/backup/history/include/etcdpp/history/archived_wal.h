#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/work_directory.h>
#include <etcdpp/inspect/log/changes.h>
#include <etcdpp/objects/store.h>

namespace etcdpp::history {

/// The WAL of an archive as local files, with its times. `waldump`, `etcdppctl history` and `ui` read archives this
/// way.
struct ArchivedWal {
  inspect::log::WalSource source{};
  /// The path or URL of the timeline, for messages.
  std::string address{};
  /// Owns the decrypted files in TMPDIR. They are removed with it, or when the process ends for any reason.
  std::shared_ptr<base::WorkDirectory> files{};
};

struct FetchOptions {
  std::vector<std::string> identity_files{};
  /// The ID of a timeline. It may be empty if the archive has only one.
  std::string timeline{};
  /// Only the WAL of this time is fetched, from the base snapshot before it.
  inspect::log::TimeRange range{};
  objects::StoreOptions store{};
};

/// Whether a path names a bucket, an archive directory, or the folder of one timeline or of one chapter of format 1.
bool is_archive(const std::string& place);

/// Downloads, decrypts and verifies the WAL of one timeline.
/// Errors: those of archive::Reader, and EINVAL if the options do not select one timeline.
base::Result<ArchivedWal> fetch_wal(const std::string& place, const FetchOptions& options, base::ProgressBar& progress);

/// Parses --since and --until. Each is an RFC 3339 time, or a duration before now such as "90m" or "2d". The context
/// of the error is a complete message.
base::Result<inspect::log::TimeRange> parse_time_range(const std::optional<std::string>& since,
                                                       const std::optional<std::string>& until);

}  // namespace etcdpp::history
