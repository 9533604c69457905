#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/archive.h>

namespace etcdpp::server {

/// The chapter of an archive to which a member adds at present (docs/formats/archive.md).
///
/// A chapter belongs to one process, which holds a lock on it. So several members, and even two copies of one member, can have the
/// same archive. Threads: one owner. Errors: those of the system.
class Chapter {
 public:
  /// How far a member is.
  struct Progress {
    /// The last entry that it has, in its database or in its log.
    std::uint64_t index = 0;
    /// What its database had when the process started. The index is 0 if that does not matter any more.
    wal::Moment opened{};
  };
  /// Opens the newest chapter of this member if the log in `log_directory` continues it without a gap. Otherwise, it creates the next
  /// chapter.
  static base::Result<std::unique_ptr<Chapter>> open(base::Env& env, const std::string& archive, const std::string& log_directory, const wal::Metadata& owner,
                                                     const Progress& progress);

  const std::string& directory() const { return directory_; }
  std::string path(const std::string& name) const { return directory_ + "/" + name; }

  /// The newest segment, and the running checksum of the log at its end. Empty if there is none yet.
  const std::optional<wal::SegmentId>& newest() const { return newest_; }
  bool is_followed_by(const wal::SegmentId& next, std::uint32_t first_checksum) const;
  void add_segment(const wal::SegmentId& id, std::uint32_t last_checksum, std::uint64_t size);

  /// The index and the size of the newest database, or 0.
  std::uint64_t database() const { return database_; }
  std::uint64_t database_size() const { return database_size_; }
  /// The bytes of the segments that a restore must read after the newest database.
  std::uint64_t bytes_since_database() const { return bytes_since_database_; }
  void add_database(std::uint64_t index, std::uint64_t size);

  /// The index of the last moment that the chapter had when it was opened, or 0.
  std::uint64_t last_moment_index() const { return last_moment_.index; }
  base::Result<> add_moments(std::string_view lines);

  /// Creates the file that will be named `name`, under a name that nothing has. The lock file remembers that name, so that open()
  /// can remove this file after a crash, and no other: the operator may keep anything in the archive.
  base::Result<base::TemporaryFile> begin_file(const std::string& name);
  /// Forgets the names, when the files have been published.
  base::Result<> end_files();

 private:
  Chapter(base::Env& env, std::string directory) : env_(env), directory_(std::move(directory)) {}
  /// Returns false if another process has the chapter.
  base::Result<bool> lock();
  base::Result<> remove_unfinished_files();
  base::Result<> read();
  base::Result<std::uint64_t> size_of(const std::string& name) const;
  base::Result<bool> continues(const std::string& log_directory, const Progress& progress) const;

  base::Env& env_;
  const std::string directory_;
  std::unique_ptr<base::File> lock_;
  std::optional<wal::SegmentId> newest_;
  std::uint32_t checksum_ = 0;
  std::uint64_t database_ = 0;
  std::uint64_t database_size_ = 0;
  std::uint64_t bytes_since_database_ = 0;
  wal::Moment last_moment_{};
  /// The files that are being written: a segment, and the database that must come before it.
  std::vector<std::string> unfinished_;
};

}  // namespace etcdpp::server
