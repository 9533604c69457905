#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/backend/page_reader.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::backend {

/// The path of the database in a --data-dir.
std::string database_path(const std::string& data_dir);

/// Reads a database from its pages, without LMDB. mvccdump uses it, also for the database of a running member.
///
/// It writes nothing and takes no lock. The rows of a running member may belong to different commits; see PageReader.
/// Threads: one. Errors: those of PageReader.
class DatabaseFile {
 public:
  /// What the backend records about the file, in the LMDB tree `own`. A value is absent if its row is absent or has a wrong checksum.
  struct Identity {
    std::optional<std::uint64_t> format_version;
    std::optional<std::uint64_t> cluster_id;
    std::optional<std::uint64_t> member_id;
    std::optional<std::uint64_t> live_bytes;
  };

  static base::Result<std::unique_ptr<DatabaseFile>> open(base::Env& env, const std::string& path);
  /// Opens the previous commit, which LMDB leaves in the file. Nobody may write to the file. The error is kNotADatabase
  /// if a meta page is damaged.
  static base::Result<std::unique_ptr<DatabaseFile>> open_earlier(base::Env& env, const std::string& path);

  PageReader& pages() { return *pages_; }
  base::Result<Identity> identity();
  /// The value of Identity::live_bytes for this number of rows, whose keys and values have this many bytes.
  static std::uint64_t live_bytes(std::uint64_t rows, std::uint64_t bytes);

  /// Rows with a wrong checksum are returned too, with their stored bytes and with `intact` set to false.
  struct FileRow {
    base::BytesView key;
    base::BytesView value;
    bool intact = true;
  };
  using Visitor = std::function<base::Result<>(const FileRow& row)>;
  /// Visits all rows of a bucket in the order of their keys.
  base::Result<> scan_bucket(Bucket bucket, const Visitor& visit);
  /// Visits the rows of bucket `key`, beginning at `first`.
  base::Result<> scan_rows(base::BytesView first, const Visitor& visit);

 private:
  explicit DatabaseFile(std::unique_ptr<PageReader> pages) : pages_(std::move(pages)) {}
  std::unique_ptr<PageReader> pages_;
};

/// Checks that this release can open the database at `path` for this member, as Backend::open() does. Errors:
/// kNewerFormat, kNotADatabase and kOtherMember.
base::Result<> check_identity(const std::string& path, const DatabaseFile::Identity& found, std::uint64_t cluster_id, std::uint64_t member_id);

}  // namespace etcdpp::backend
