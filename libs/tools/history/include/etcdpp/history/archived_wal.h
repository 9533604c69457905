#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/progress_bar.h>
#include <etcdpp/base/work_directory.h>
#include <etcdpp/inspect/log/changes.h>
#include <etcdpp/objects/store.h>

namespace etcdpp::archive {
class Reader;
struct Catalog;
}  // namespace etcdpp::archive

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
  /// See TypedRange::days.
  std::string days{};
};

/// Whether a path names a bucket, an archive directory, or the folder of one timeline or of one chapter of format 1.
bool is_archive(const std::string& place);

/// Downloads, decrypts and verifies the WAL of one timeline.
/// Errors: those of archive::Reader, and EINVAL if the options do not select one timeline.
base::Result<ArchivedWal> fetch_wal(const std::string& place, const FetchOptions& options, base::ProgressBar& progress);

/// Fetches the times of a timeline, with revisions in the place of indices. They are exact to a second within `exact`,
/// and to a WAL chunk elsewhere. Errors: those of archive::Reader.
base::Result<inspect::log::EntryTimes> fetch_revision_times(archive::Reader& reader, archive::Catalog& catalog,
                                                            const inspect::log::TimeRange& exact,
                                                            const std::string& scratch);

struct TypedRange {
  inspect::log::TimeRange range{};
  /// A line for each flag that names a day, which says what it means in the local time zone. The caller prints them.
  std::string days{};
};

/// Parses --since and --until. Each is what config::parse_time() takes, or a day: a date, "today" or "yesterday". Both
/// include their whole day. The context of the error is a complete message.
base::Result<TypedRange> parse_time_range(const std::optional<std::string>& since,
                                          const std::optional<std::string>& until);

}  // namespace etcdpp::history
