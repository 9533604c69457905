#pragma once

#include <string>
#include <string_view>

namespace etcdpp::base {

/// The paths in a member's data directory. The server and all tools take them from here. The names of numbered files,
/// such as WAL segments, are in wal/layout.h. No function accesses the disk.
class DataPaths {
 public:
  /// Names, for code that lists or searches a directory.
  static constexpr const char* kMember = "member";
  static constexpr const char* kWal = "wal";
  static constexpr const char* kSnap = "snap";
  static constexpr const char* kOwn = "etcdpp";
  static constexpr const char* kDatabase = "data.lmdb";
  static constexpr const char* kEtcdDatabase = "db";
  static constexpr const char* kPromises = "promises";
  static constexpr const char* kDiverged = "DIVERGED";
  static constexpr const char* kRefilling = "REFILLING";
  static constexpr const char* kLost = "LOST";
  static constexpr const char* kResetRoot = "reset-root";

  /// The arguments are --data-dir and --wal-dir. An empty `wal_dir` means `member/wal`.
  explicit DataPaths(std::string_view data_dir, std::string_view wal_dir = {});
  /// The paths below a `member` directory that may have been renamed.
  static DataPaths of_member_dir(std::string_view member_dir);

  std::string member_dir() const { return member_dir_; }
  std::string wal_dir() const { return wal_dir_.empty() ? in_member(kWal) : wal_dir_; }
  std::string snap_dir() const { return in_member(kSnap); }
  /// The directory for the files that etcd does not have.
  std::string own_dir() const { return in_member(kOwn); }

  std::string database() const { return in_own(kDatabase); }
  /// etcd's bbolt database, which a start converts.
  std::string etcd_database() const { return snap_dir() + "/" + kEtcdDatabase; }
  /// The process that uses the directory holds a lock on this file.
  std::string lock() const { return in_own("lock"); }
  /// Exists from a clean stop until the next start.
  std::string clean_stop() const { return in_own("clean-stop"); }
  /// The member's ids, term and vote, stored outside the WAL.
  std::string promises() const { return in_own(kPromises); }
  /// Where the scrub continues after a restart.
  std::string scrub_cursor() const { return in_own("scrub"); }

  /// Exists if the database differs from those of a quorum.
  std::string diverged() const { return in_member(kDiverged); }
  /// Exists until the leader has sent a repaired member all data again.
  std::string refilling() const { return in_member(kRefilling); }
  /// Exists while the member is changing to a new id.
  std::string replacing() const { return in_member("REPLACING"); }
  /// Exists if the directory was restored from a backup.
  std::string restored() const { return in_member("RESTORED"); }
  /// Names the cluster's timeline in the WAL archive.
  std::string timeline() const { return in_member("LIFE"); }
  /// When the entries were applied that are not archived yet.
  std::string archive_times() const { return in_member("ARCHIVE-TIMES"); }
  /// The ages of the archive's base snapshots, for its retention.
  std::string archive_ages() const { return in_member("ARCHIVE-AGES"); }
  /// A pending request of `etcdppctl auth reset-root`.
  std::string reset_root() const { return in_member(kResetRoot); }

 private:
  std::string in_member(const char* name) const;
  std::string in_own(const char* name) const;

  std::string member_dir_, wal_dir_;
};

}  // namespace etcdpp::base
