#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::bolt {

class PageFile;

/// The contents of a meta page. Reading begins with the newer one of the two, if it is valid.
struct Meta {
  std::uint64_t page_size = 0;
  std::uint64_t root = 0;
  /// Empty if the free pages are not listed, as in etcd's files. All pages that no tree reaches are then free.
  std::optional<std::uint64_t> free_list;
  /// The number of pages in use, including pages 0 and 1.
  std::uint64_t pages = 0;
  std::uint64_t transaction = 0;
};

/// A bucket of the database. It has its own tree or, if it is small, one page that is stored inline in the list of buckets.
struct Bucket {
  base::Bytes name;
  std::uint64_t root = 0;
  std::uint64_t sequence = 0;
  base::Bytes inline_page;
};

/// Reads a bbolt database, intact or damaged: etcd's `member/snap/db`, or a saved snapshot. The member may be running.
///
/// mvccdump and the takeover of an etcd member use this class. It trusts nothing in the file: every number is checked
/// before it is used, every walk ends, and errors name the file, the page and the byte. Page sizes from 512 bytes to 16
/// MiB are supported. The format is described in docs/formats/bbolt.md. The file is opened for reading only, and no
/// lock is taken.
///
/// A running etcd continues to write. The pages of a commit stay unchanged until the next commit is complete. So a scan
/// reads the file in parts, and checks the meta pages after each part. If a new commit has come in between, it reads
/// the part again. The rows of a part therefore belong to one commit, and later parts may belong to a later one.
///
/// Threads: one. Memory: the pages from the root to a leaf (at most kMostBytesHeld), and one part of a scan. Errors:
/// kNotADatabase, kDamaged, kTooLarge, kBusy, and those of the system.
class Reader {
 public:
  static base::Result<std::unique_ptr<Reader>> open(base::Env& env, const std::string& path);
  ~Reader();

  const std::string& path() const;
  std::uint64_t file_size() const { return file_size_; }
  /// The meta page that is used.
  const Meta& meta() const { return meta_; }
  /// Both meta pages as they are in the file. An invalid one is empty.
  const std::array<std::optional<Meta>, 2>& metas() const { return metas_; }

  /// The buckets in the order of their names.
  base::Result<std::vector<Bucket>> buckets();

  /// Visits the rows of a bucket with key ≥ `first` in order. An absent bucket has none. If the visitor returns an
  /// error, the scan ends with that error.
  using Visitor = std::function<base::Result<>(base::BytesView key, base::BytesView value)>;
  base::Result<> scan(base::BytesView bucket, base::BytesView first, const Visitor& visit);

  /// Whether a bucket has a row with this key.
  base::Result<bool> contains(base::BytesView bucket, base::BytesView key);

  /// Reads the meta pages again. Returns whether the commit that is being read is still the newest.
  base::Result<bool> in_place();
  /// Continues with the newest commit.
  base::Result<> read_metas();

  static constexpr std::uint64_t kMostBytesHeld = std::uint64_t{512} << 20;
  static constexpr std::size_t kMostBuckets = 10'000;

  /// The pages, for the sources of this library only.
  const PageFile& pages() const { return *pages_; }

 private:
  explicit Reader(std::unique_ptr<PageFile> pages);
  base::Result<std::optional<Bucket>> find_bucket(base::BytesView name);

  std::unique_ptr<PageFile> pages_;
  std::uint64_t file_size_ = 0;
  Meta meta_;
  std::array<std::optional<Meta>, 2> metas_;
};

}  // namespace etcdpp::bolt
