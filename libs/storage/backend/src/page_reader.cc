// The format is that of LMDB 0.9 with 64 bits. PageView describes branches and leaves. An overflow page has its number
// of pages (4 bytes) in the place of lower and upper. Pages 0 and 1 are the meta pages, which are written in turn: page
// n by the transactions with txnid % 2 == n.

#include <etcdpp/backend/page_reader.h>

#include <algorithm>
#include <cstring>

#include <etcdpp/backend/errc.h>

#include "page.h"
#include "page_reader_page.h"

namespace etcdpp::backend {

namespace {

// The number of rows in a chunk of a scan. It is small enough to be read between two commits of a busy member.
constexpr std::size_t kChunkRows = 4'096;
constexpr std::size_t kChunkBytes = 2u << 20;
constexpr int kChunkTries = 50;

}  // namespace

// A position in a tree: the pages from the root to a leaf.
class PageReader::Cursor {
 public:
  Cursor(PageReader& reader, const Tree& tree) : reader_(reader), tree_(tree) {}

  base::Result<bool> seek(base::BytesView first) {
    path_.clear();
    if (tree_.root == kNoPage) return false;
    std::uint64_t number = tree_.root;
    for (;;) {
      ETCDPP_TRY(push(number));
      auto& [page, at] = path_.back();
      at = page.lower_bound(first);
      if (!page.is_branch()) break;
      number = page.child(at);
    }
    if (path_.back().second < path_.back().first.count()) return true;
    return climb();
  }

  base::Result<bool> next() {
    if (path_.empty()) return false;
    if (++path_.back().second < path_.back().first.count()) return true;
    return climb();
  }

  base::BytesView key() const { return path_.back().first.key(path_.back().second); }

  // The value of a row. A large one is read into `room`.
  base::Result<base::BytesView> value(base::Bytes& room) const {
    const auto& [page, at] = path_.back();
    const base::BytesView in_page = page.value(at);
    if (!(page.node_flags(at) & kBigData)) return in_page;
    std::uint64_t page_count = 0;
    ETCDPP_ASSIGN(room, reader_.read_overflow(base::get_le64(in_page.data()), page.value_size(at), page_count));
    return base::BytesView(room);
  }
  std::uint16_t node_flags() const { return path_.back().first.node_flags(path_.back().second); }

 private:
  base::Result<> push(std::uint64_t number) {
    if (path_.size() >= kDeepestTree) return reader_.damaged(number, "is deeper than a tree can be");
    ETCDPP_ASSIGN(Page page, reader_.read_page(number));
    path_.emplace_back(std::move(page), 0);
    return {};
  }

  // Moves from the end of a leaf to the first node of the next one.
  base::Result<bool> climb() {
    path_.pop_back();
    while (!path_.empty() && ++path_.back().second >= path_.back().first.count()) path_.pop_back();
    if (path_.empty()) return false;
    while (path_.back().first.is_branch()) ETCDPP_TRY(push(path_.back().first.child(path_.back().second)));
    return true;
  }

  PageReader& reader_;
  const Tree tree_;
  std::vector<std::pair<Page, std::size_t>> path_;
};

base::Error PageReader::damaged(std::uint64_t page, const std::string& what) const {
  return base::Error(Errc::kDamaged, path() + ": page " + std::to_string(page) + " " + what);
}

base::Result<std::unique_ptr<PageReader>> PageReader::open(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(auto file, env.open(path, base::OpenMode::kReadOnly));
  return open(std::move(file));
}

base::Result<std::unique_ptr<PageReader>> PageReader::open(std::unique_ptr<base::File> file) {
  std::unique_ptr<PageReader> reader(new PageReader(std::move(file)));
  ETCDPP_TRY(reader->read_metas());
  return reader;
}

base::Result<std::unique_ptr<PageReader>> PageReader::open_earlier(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(auto reader, open(env, path));
  if (!reader->both_metas_) return base::Error(Errc::kNotADatabase, path + ": the file has no second meta page");
  const auto [first, second] = reader->find_metas();
  if (first && second) reader->meta_ = first->transaction < second->transaction ? *first : *second;
  return reader;
}

PageReader::Tree PageReader::parse_tree(const char* bytes) {
  Tree tree;
  std::memcpy(&tree.pad, bytes, 4);
  std::memcpy(&tree.flags, bytes + 4, 2);
  tree.depth = tree_depth(bytes);
  tree.branch_pages = base::get_le64(bytes + 8);
  tree.leaf_pages = base::get_le64(bytes + 16);
  tree.overflow_pages = base::get_le64(bytes + 24);
  tree.entries = tree_entries(bytes);
  tree.root = tree_root(bytes);
  return tree;
}

std::optional<PageReader::Meta> PageReader::read_meta(std::uint64_t offset) {
  char bytes[kPageHead + kMetaSize];
  const auto got = file_->read_at(offset, bytes, sizeof bytes);
  if (!got || *got != sizeof bytes) return std::nullopt;
  std::uint16_t flags;
  std::uint32_t magic, version, page_size;
  std::memcpy(&flags, bytes + 10, 2);
  const char* meta = bytes + kPageHead;
  std::memcpy(&magic, meta, 4);
  std::memcpy(&version, meta + kMetaVersionAt, 4);
  std::memcpy(&page_size, meta + kMetaFreeTreeAt, 4);
  if (flags != kMetaPage || base::get_le64(bytes) != (offset == 0 ? 0u : 1u) || magic != kMagic || version != kVersion) return std::nullopt;
  if (page_size < kSmallestPage || page_size > kLargestPage || (page_size & (page_size - 1)) != 0) return std::nullopt;
  Meta out;
  out.page_size = page_size;
  out.trees = {parse_tree(meta + kMetaFreeTreeAt), parse_tree(meta + kMetaMainTreeAt)};
  out.last_page = base::get_le64(meta + kMetaLastPageAt);
  out.transaction = base::get_le64(meta + kMetaTransactionAt);
  // A file cannot have more pages than its offsets can express.
  if (out.last_page < 1 || out.last_page > (std::uint64_t{1} << 48)) return std::nullopt;
  return out;
}

std::array<std::optional<PageReader::Meta>, 2> PageReader::find_metas() {
  const std::optional<Meta> first = read_meta(0);
  std::optional<Meta> second;
  if (first) {
    second = read_meta(first->page_size);
  } else {
    for (std::uint64_t size = kSmallestPage; size <= kLargestPage && !second; size *= 2) {
      second = read_meta(size);
      if (second && second->page_size != size) second.reset();
    }
  }
  return {first, second};
}

base::Result<> PageReader::read_metas() {
  auto metas = find_metas();
  if (!metas[0] && !metas[1]) {
    ETCDPP_TRY(check_metas_readable(*file_, kUsualPageSize));
    metas = find_metas();
  }
  const auto& [first, second] = metas;
  if (!first && !second) return base::Error(Errc::kNotADatabase, path());
  both_metas_ = first && second && first->page_size == second->page_size;
  meta_ = !second || (first && first->transaction > second->transaction) ? *first : *second;
  page_size_ = meta_.page_size;
  return {};
}

base::Result<bool> PageReader::in_place() {
  const Meta mine = meta_;
  ETCDPP_TRY(read_metas());
  const std::uint64_t newest = meta_.transaction;
  meta_ = mine;
  return newest <= mine.transaction + 1;
}

base::Result<PageReader::Page> PageReader::read_page(std::uint64_t number) {
  if (number < 2 || number > meta_.last_page) return damaged(number, "is not a page of the database");
  base::Bytes bytes(page_size_, '\0');
  ETCDPP_ASSIGN(const std::size_t got, file_->read_at(number * page_size_, bytes.data(), bytes.size()));
  if (got != bytes.size()) return damaged(number, "is beyond the end of the file, which has been truncated");
  Page page(number, std::move(bytes));
  if (const char* wrong = page.check()) return damaged(number, wrong);
  return page;
}

base::Result<base::Bytes> PageReader::read_overflow(std::uint64_t number, std::uint64_t size, std::uint64_t& page_count) {
  page_count = overflow_pages(size, page_size_);
  if (number < 2 || number > meta_.last_page || page_count > meta_.last_page - number + 1)
    return damaged(number, "is not a page of the database");
  const auto truncated = [&] { return damaged(number, "is beyond the end of the file, which has been truncated"); };
  // Most values fit into their first page, and need only this read.
  base::Bytes out(std::min(kPageHead + size, page_size_), '\0');
  ETCDPP_ASSIGN(std::size_t got, file_->read_at(number * page_size_, out.data(), out.size()));
  if (got != out.size()) return truncated();
  if (const char* wrong = check_overflow_head(out.data(), number, page_count)) return damaged(number, wrong);
  page_count = owned_pages(out.data());
  if (page_count > meta_.last_page - number + 1) return damaged(number, "claims pages that are not its own");
  out.erase(0, kPageHead);
  const std::size_t first = out.size();
  if (first == size) return out;
  // The file only claims this size. Memory is allocated only if the file is really that long.
  ETCDPP_ASSIGN(const std::uint64_t file_size, file_->size());
  if (number * page_size_ + kPageHead + size > file_size) return truncated();
  out.resize(size);
  ETCDPP_ASSIGN(got, file_->read_at((number + 1) * page_size_, out.data() + first, size - first));
  if (got != size - first) return truncated();
  return out;
}

base::Result<std::optional<PageReader::Tree>> PageReader::find_tree(std::string_view name) {
  Cursor cursor(*this, meta_.trees[1]);
  ETCDPP_ASSIGN(const bool there, cursor.seek(name));
  if (!there || cursor.key() != name) return std::optional<Tree>();
  base::Bytes room;
  ETCDPP_ASSIGN(const base::BytesView record, cursor.value(room));
  if (!(cursor.node_flags() & kSubTree) || record.size() != kTreeRecordSize)
    return damaged(meta_.trees[1].root, "does not have a tree under the name " + base::printable(name));
  return std::optional(parse_tree(record.data()));
}

base::Result<> PageReader::scan(std::string_view tree_name, base::BytesView first, const Visitor& visit, const Continues& continues) {
  base::Bytes from(first);
  std::vector<std::pair<base::Bytes, base::Bytes>> rows;
  int tries = 0;
  // The chunks begin small, because the visitor may want only one row.
  std::size_t most_rows = 1;
  for (bool more = true; more;) {
    rows.clear();
    auto read_chunk = [&]() -> base::Result<bool> {
      ETCDPP_ASSIGN(const auto tree, find_tree(tree_name));
      if (!tree) return false;
      Cursor cursor(*this, *tree);
      base::Bytes room;
      std::size_t bytes = 0;
      auto there = cursor.seek(from);
      for (; there && *there; there = cursor.next()) {
        ETCDPP_ASSIGN(const base::BytesView stored, cursor.value(room));
        if ((rows.size() >= most_rows || bytes >= kChunkBytes) && !(continues && continues(cursor.key(), stored))) break;
        rows.emplace_back(cursor.key(), stored);
        bytes += cursor.key().size() + stored.size();
      }
      return there;
    };
    auto chunk = read_chunk();
    ETCDPP_ASSIGN(const bool still, in_place());
    if (!still) {
      // A commit has overwritten the chunk. Newer rows are just as good, so the next attempt reads those.
      if (++tries > kChunkTries) return base::Error(std::make_error_code(std::errc::device_or_resource_busy), path() + ": the file is being written too fast to be read; stop the member, or read a copy");
      ETCDPP_TRY(read_metas());
      continue;
    }
    ETCDPP_TRY(chunk);
    tries = 0;
    most_rows = std::min(2 * most_rows, kChunkRows);
    more = *chunk;
    if (more) {
      from = rows.back().first;
      from += '\0';
    }
    for (const auto& [key, stored] : rows) ETCDPP_TRY(visit(key, stored));
  }
  return {};
}

}  // namespace etcdpp::backend
