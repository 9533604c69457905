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

namespace etcdpp::backend {

/// Reads the pages of an LMDB file without LMDB. Every number in a page is checked before it is used.
///
/// LMDB trusts its file: a flipped bit there can cause a crash or wrong rows. Backend::open() therefore verifies the
/// file with this class first. mvccdump reads only through this class. That is safe for the files of running members,
/// because the class writes nothing and does not even take a reader's slot in the lock file. It knows format 1 of LMDB
/// 0.9 on 64-bit little-endian machines (docs/formats/database.md).
///
/// **Files that change.** A page that a commit no longer needs stays readable until two later commits have been made,
/// because LMDB reuses it only in the third transaction. A scan therefore reads in chunks, and looks at the meta pages
/// after each. If the pages of a chunk may have been reused meanwhile, the chunk is read again from a newer commit. The
/// rows of one chunk belong to one commit; later chunks may belong to later commits.
///
/// Threads: one.
/// Errors: kNotADatabase; kDamaged with file and page; those of the system.
class PageReader {
 public:
  static base::Result<std::unique_ptr<PageReader>> open(base::Env& env, const std::string& path);
  static base::Result<std::unique_ptr<PageReader>> open(std::unique_ptr<base::File> file);
  /// Opens the commit before the newest one. Returns kNotADatabase unless both meta pages are valid.
  static base::Result<std::unique_ptr<PageReader>> open_earlier(base::Env& env, const std::string& path);

  const std::string& path() const { return file_->path(); }
  /// The commit that is read, and the number of its pages, free ones included.
  std::uint64_t transaction() const { return meta_.transaction; }
  std::uint64_t pages() const { return meta_.last_page + 1; }
  std::uint64_t page_size() const { return page_size_; }
  /// Whether both meta pages are valid. LMDB opens a file only then; this reader needs only one.
  bool both_metas() const { return both_metas_; }

  /// Returns whether the stored bytes of a row have the right checksum.
  using RowCheck = std::function<bool(std::string_view tree, base::BytesView key, base::BytesView stored)>;
  /// Verifies the whole file, which nobody may write meanwhile. It checks that both meta pages are valid; that each
  /// page is within its bounds and filled without gaps; that keys are in order and in the range that the branches above
  /// them allow; that exactly one tree, or the free list, reaches each page; that each tree has its recorded depth and
  /// numbers of rows and pages; that each row passes `check_row`; and that the checksums of the rows have the recorded sum.
  ///
  /// `visit_row` receives each row of the named trees after it is checked, in the order of its tree. Damage may still
  /// be found after that.
  ///
  /// With several `threads`, the file is read and `check_row` is called in all of them at once, and `visit_row` in one
  /// at a time.
  using RowVisit = std::function<void(std::string_view tree, std::uint64_t page, base::BytesView key, base::BytesView stored)>;
  base::Result<> verify(const RowCheck& check_row = {}, const RowVisit& visit_row = {}, unsigned threads = 1);

  /// A position among the rows of all named trees. The empty one is their beginning.
  struct Place {
    base::Bytes tree{};
    base::Bytes key{};
  };
  /// Verifies about `pages` pages from `from` on, and returns where the next slice begins, or nothing at the end. The
  /// file may be written meanwhile, if a read transaction that began before open() keeps the pages. Only verify() can
  /// check the numbers of rows and pages of a large tree, and that no page is lost.
  ///
  /// `is_outdated` is asked about each branch and leaf. If it returns true, that is damage.
  using PageCheck = std::function<bool(std::uint64_t number, base::BytesView page)>;
  base::Result<std::optional<Place>> verify_slice(const Place& from, std::uint64_t pages, const RowCheck& check_row, const PageCheck& is_outdated = {});

  /// Passes the rows of a named tree with key ≥ `first` to `visit`, in order, with their stored bytes.
  using Visitor = std::function<base::Result<>(base::BytesView key, base::BytesView stored)>;
  /// Returns whether a row belongs together with the one before it. Both then come from the same commit.
  using Continues = std::function<bool(base::BytesView key, base::BytesView stored)>;
  base::Result<> scan(std::string_view tree, base::BytesView first, const Visitor& visit, const Continues& continues = {});

 private:
  struct Tree {
    std::uint32_t pad = 0;
    std::uint16_t flags = 0;
    std::uint16_t depth = 0;
    std::uint64_t branch_pages = 0;
    std::uint64_t leaf_pages = 0;
    std::uint64_t overflow_pages = 0;
    std::uint64_t entries = 0;
    std::uint64_t root = 0;
  };
  struct Meta {
    std::uint64_t transaction = 0;
    std::uint64_t last_page = 0;
    std::uint64_t page_size = 0;
    std::array<Tree, 2> trees;  // the free list, and the main tree, which contains the names of the others
  };
  class Page;
  class Cursor;
  class LeafBatch;
  class Verifier;

  explicit PageReader(std::unique_ptr<base::File> file) : file_(std::move(file)) {}
  /// Chooses the newest valid meta page.
  base::Result<> read_metas();
  std::array<std::optional<Meta>, 2> find_metas();
  /// Whether there are two meta pages, and the file has about the size that they say.
  base::Result<> verify_outline();
  base::Result<> verify_metas();
  std::optional<Meta> read_meta(std::uint64_t offset);
  static Tree parse_tree(const char* bytes);
  base::Result<Page> read_page(std::uint64_t number);
  base::Result<base::Bytes> read_overflow(std::uint64_t number, std::uint64_t size, std::uint64_t& page_count);
  base::Result<std::optional<Tree>> find_tree(std::string_view name);
  /// Whether the commit that is read is still intact. It looks at the file.
  base::Result<bool> in_place();
  base::Error damaged(std::uint64_t page, const std::string& what) const;

  std::unique_ptr<base::File> file_;
  std::uint64_t page_size_ = 0;
  bool both_metas_ = false;
  Meta meta_;
};

}  // namespace etcdpp::backend
