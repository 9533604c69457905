#include <algorithm>
#include <cstring>
#include <limits>

#include <etcdpp/backend/errc.h>
#include <etcdpp/backend/page_reader.h>
#include <etcdpp/base/ordered_work.h>

#include "leaf_batch.h"
#include "page.h"
#include "page_reader_page.h"
#include "row_sum.h"

namespace etcdpp::backend {

namespace {

// LMDB may leave this many pages at the end of the file unwritten, because one transaction can hold them in memory.
constexpr std::uint64_t kPagesNotWritten = 1u << 20;

}  // namespace

// Walks over the whole file once, or over a slice of it, and marks each page that it reaches.
class PageReader::Verifier {
 public:
  Verifier(PageReader& reader, const RowCheck& check_row, const RowVisit& visit_row, unsigned threads = 1)
      : reader_(reader), check_row_(check_row), visit_row_(visit_row), reached_(reader.pages(), false), batches_(threads) {
    reached_[0] = reached_[1] = true;
  }

  base::Result<> run() {
    ETCDPP_TRY(walk(reader_.meta_.trees[1], Kind::kMain, {}));
    ETCDPP_TRY(walk(reader_.meta_.trees[0], Kind::kFree, {}));
    // LMDB never loses a page: if no tree contains it, it is in the free list.
    const auto lost = std::find(reached_.begin(), reached_.end(), false);
    if (lost != reached_.end())
      return reader_.damaged(static_cast<std::uint64_t>(lost - reached_.begin()), "is neither in a tree nor on the free list");
    return {};
  }

  base::Result<std::optional<Place>> run_slice(const Place& from, std::uint64_t pages, const PageCheck& is_outdated) {
    is_outdated_ = is_outdated;
    from_ = from;
    most_pages_ = pages;
    ETCDPP_TRY(walk(reader_.meta_.trees[1], Kind::kMain, {}));
    if (!next_) ETCDPP_TRY(walk(reader_.meta_.trees[0], Kind::kFree, {}));
    return next_;
  }

  const RowSum& sum() const { return sum_; }

 private:
  enum class Kind { kFree, kMain, kRows };
  // The counts for the tree that is being walked.
  struct Walk {
    const Tree& tree;
    Kind kind;
    base::BytesView name;
    std::uint64_t entries = 0;
    std::uint64_t branch_pages = 0;
    std::uint64_t leaf_pages = 0;
    std::uint64_t overflow_pages = 0;
    base::Bytes last_key{};
    bool whole = true;  // false if parts of the tree lie outside of the slice
    // With several threads: the leaves that wait for their check, and the branches that contain their ranges.
    std::vector<LeafPlace> queued{};
    std::vector<Page> branches{};
  };

  base::Result<> reach(std::uint64_t number, std::uint64_t from) {
    if (number >= reached_.size()) return reader_.damaged(from, "points to page " + std::to_string(number) + " beyond the last");
    if (reached_[number]) return reader_.damaged(number, "belongs to two branches");
    reached_[number] = true;
    return {};
  }

  base::Result<> check_current(const PageView& page) const {
    if (!is_outdated_ || !is_outdated_(page.number(), page.bytes())) return {};
    return reader_.damaged(page.number(), "differs from its copy in memory; the disk has lost or changed a write");
  }

  base::Result<> walk(const Tree& tree, Kind kind, base::BytesView name) {
    Walk walk{.tree = tree, .kind = kind, .name = name};
    const std::uint64_t where = tree.root == kNoPage ? 0 : tree.root;
    // The flags of the free list also say that the database is a single file and not a directory.
    const auto flags = static_cast<std::uint16_t>(kind == Kind::kFree ? tree.flags & ~kStandsAlone : tree.flags);
    if (flags != (kind == Kind::kFree ? kIntegerKey : 0)) return reader_.damaged(where, "is the root of a tree of an unknown kind");
    if (tree.pad != (kind == Kind::kFree ? reader_.page_size_ : 0)) return reader_.damaged(where, "is the root of a tree with a wrong header");
    if (tree.depth > kDeepestTree) return reader_.damaged(where, "is deeper than a tree can be");
    if (tree.root != kNoPage) {
      ETCDPP_TRY(descend(walk, tree.root, 1, {}, {}, 0));
      ETCDPP_TRY(check_queued(walk));
    } else if (tree.depth != 0) {
      return reader_.damaged(where, "has a tree with a depth, but without a root");
    }
    if (!walk.whole) return {};
    if (walk.entries != tree.entries) return reader_.damaged(where, "is the root of a tree whose number of rows is wrong");
    if (walk.branch_pages != tree.branch_pages || walk.leaf_pages != tree.leaf_pages || walk.overflow_pages != tree.overflow_pages)
      return reader_.damaged(where, "is the root of a tree whose number of pages is wrong");
    return {};
  }

  base::Result<> descend(Walk& walk, std::uint64_t number, unsigned depth, base::BytesView from, base::BytesView below, std::uint64_t parent) {
    ETCDPP_TRY(reach(number, parent));
    if (depth >= walk.tree.depth) {
      if (batches_.size() < 2 || walk.kind != Kind::kRows) return leaf(walk, number, from, below);
      walk.queued.push_back({number, from, below});
      return walk.queued.size() < kMostQueued ? base::Result<>() : check_queued(walk);
    }
    ETCDPP_ASSIGN(Page page, reader_.read_page(number));
    if (!page.is_branch()) return reader_.damaged(number, "is at the wrong depth");
    ETCDPP_TRY(check_current(page));
    ++walk.branch_pages;
    for (std::size_t i = 0; i < page.count(); ++i) {
      const base::BytesView low = i == 0 ? from : page.key(i);
      const base::BytesView high = i + 1 < page.count() ? page.key(i + 1) : below;
      if (in_slice(walk, low, high)) ETCDPP_TRY(descend(walk, page.child(i), depth + 1, low, high, number));
    }
    if (!walk.queued.empty()) walk.branches.push_back(std::move(page));
    return {};
  }

  base::Result<> check_queued(Walk& walk) {
    const std::uint64_t overflows_per_leaf = walk.tree.overflow_pages / std::max<std::uint64_t>(walk.tree.leaf_pages, 1);
    const std::size_t per_batch = kBatchPages / (1 + std::min(overflows_per_leaf, kBatchPages - 1));
    const auto places_of = [&](std::size_t job) {
      return std::span(walk.queued).subspan(job * per_batch, std::min(per_batch, walk.queued.size() - job * per_batch));
    };
    const base::OrderedWork work{
        .jobs = (walk.queued.size() + per_batch - 1) / per_batch,
        .prepare = [&](std::size_t job, unsigned thread) { batches_[thread].load(reader_, walk.name, places_of(job), check_row_); },
        .finish = [&](std::size_t job, unsigned thread) { return check_batch(walk, places_of(job), batches_[thread]); }};
    ETCDPP_TRY(work.run(static_cast<unsigned>(batches_.size())));
    walk.queued.clear();
    walk.branches.clear();
    return {};
  }

  base::Result<> check_batch(Walk& walk, std::span<const LeafPlace> places, const LeafBatch& batch) {
    for (std::size_t i = 0; i < places.size(); ++i) {
      const auto& [number, from, below] = places[i];
      ETCDPP_TRY(i < batch.size() ? check_leaf(walk, batch.page(i), from, below, batch.values(i)) : leaf(walk, number, from, below));
    }
    return {};
  }

  // Whether to enter the child with these keys. The slice ends at the first child for which no pages are left.
  bool in_slice(Walk& walk, base::BytesView low, base::BytesView high) {
    if (walk.kind != Kind::kRows) return true;
    if (!next_ && walk.leaf_pages + walk.overflow_pages >= most_pages_) next_ = Place{base::Bytes(walk.name), base::Bytes(low)};
    const bool inside = !next_ && (walk.name != from_.tree || high.empty() || high > from_.key);
    walk.whole = walk.whole && inside;
    return inside;
  }

  base::Result<> leaf(Walk& walk, std::uint64_t number, base::BytesView from, base::BytesView below) {
    if (walk.kind == Kind::kMain) {
      // Other leaves are read while this one is in use.
      ETCDPP_ASSIGN(const Page page, reader_.read_page(number));
      return check_leaf(walk, page, from, below);
    }
    ETCDPP_ASSIGN(const PageView page, look_at(number));
    return check_leaf(walk, page, from, below);
  }

  // `checked` has the values of the leaf if a batch has read them and checked their checksums.
  base::Result<> check_leaf(Walk& walk, const PageView& page, base::BytesView from, base::BytesView below, std::span<const LeafValue> checked = {}) {
    const std::uint64_t number = page.number();
    if (page.is_branch()) return reader_.damaged(number, "is at the wrong depth");
    ETCDPP_TRY(check_current(page));
    ++walk.leaf_pages;
    if (walk.kind == Kind::kFree) {
      for (std::size_t i = 0; i < page.count(); ++i) {
        ETCDPP_TRY(check_free_key(walk, number, page.key(i)));
        ETCDPP_TRY(check_value(walk, page, i));
      }
      return {};
    }
    base::BytesView before = walk.last_key;
    bool first = walk.entries == 0;
    for (std::size_t i = 0; i < page.count(); ++i) {
      const base::BytesView key = page.key(i);
      if (!first && key <= before) return reader_.damaged(number, "has keys out of order");
      if (key < from || (!below.empty() && key >= below)) return reader_.damaged(number, "has a key outside of its branch");
      ETCDPP_TRY(check_value(walk, page, i, checked.empty() ? nullptr : &checked[i]));
      before = key;
      first = false;
    }
    walk.entries += page.count();
    walk.last_key.assign(before);
    return {};
  }

  // The keys of the free list are transaction numbers in little-endian order. With reversed bytes, they compare like
  // other keys.
  base::Result<> check_free_key(Walk& walk, std::uint64_t number, base::BytesView key) {
    if (key.size() != 8) return reader_.damaged(number, "has a key of the wrong size in the free list");
    if (base::get_le64(key.data()) > reader_.meta_.transaction) return reader_.damaged(number, "has free pages of a transaction that does not exist yet");
    const base::Bytes reversed(key.rbegin(), key.rend());
    if (walk.entries > 0 && reversed <= walk.last_key) return reader_.damaged(number, "has keys out of order");
    walk.last_key = reversed;
    ++walk.entries;
    return {};
  }

  base::Result<> check_value(Walk& walk, const PageView& page, std::size_t i, const LeafValue* checked = nullptr) {
    base::BytesView value = page.value(i);
    const std::uint16_t flags = page.node_flags(i);
    if (flags & kBigData) {
      const std::uint64_t first = base::get_le64(value.data());
      std::uint64_t count = checked ? checked->overflow_pages : 0;
      if (!checked) {
        ETCDPP_ASSIGN(room_, reader_.read_overflow(first, page.value_size(i), count));
      }
      for (std::uint64_t n = first; n < first + count; ++n) ETCDPP_TRY(reach(n, page.number()));
      walk.overflow_pages += count;
      value = checked ? checked->bytes : base::BytesView(room_);
    }
    switch (walk.kind) {
      case Kind::kFree: return check_free_pages(page.number(), value);
      case Kind::kMain: {
        if (flags != kSubTree || value.size() != kTreeRecordSize)
          return reader_.damaged(page.number(), "has a row in the main tree that is not a tree");
        if (next_ || page.key(i) < from_.tree) return {};
        const Tree tree = parse_tree(value.data());
        return this->walk(tree, Kind::kRows, page.key(i));
      }
      case Kind::kRows:
        if (flags & ~kBigData) return reader_.damaged(page.number(), "has a row of an unknown kind");
        if (!checked && check_row_ && !check_row_(walk.name, page.key(i), value))
          return reader_.damaged(page.number(), "has a wrong checksum in row " + base::hex(page.key(i)) + " of tree " + std::string(walk.name));
        sum_.add(walk.name, page.key(i), value);
        if (visit_row_) visit_row_(walk.name, page.number(), page.key(i), value);
        return {};
    }
    return {};
  }

  base::Result<> check_free_pages(std::uint64_t number, base::BytesView list) {
    base::Result<> reached;
    const char* wrong = check_free_list(list, [&](std::uint64_t page) {
      reached = reach(page, number);
      return reached.has_value();
    });
    ETCDPP_TRY(reached);
    if (wrong) return reader_.damaged(number, wrong);
    return {};
  }

  // Returns a leaf, which is valid until the next call. Most leaves have the same order in the file as in the tree. So
  // when one was found right after the one before it, several are read at once. It does not matter if an additional
  // page cannot be read.
  base::Result<PageView> look_at(std::uint64_t number) {
    if (number < 2 || number > reader_.meta_.last_page) return reader_.damaged(number, "is not a page of the database");
    if (number - window_first_ >= window_pages_) {
      const bool near = number - window_first_ - window_pages_ < kNear;
      run_ = std::min({near ? 2 * run_ : 1, kLongestRun, reader_.meta_.last_page - number + 1});
      auto read = read_run(number);
      if (!read && run_ > 1) {
        run_ = 1;
        read = read_run(number);
      }
      ETCDPP_TRY(read);
    }
    PageView page(number, base::BytesView(window_).substr((number - window_first_) * reader_.page_size_, reader_.page_size_));
    if (const char* wrong = page.check()) return reader_.damaged(number, wrong);
    return page;
  }

  base::Result<> read_run(std::uint64_t number) {
    window_.resize(kLongestRun * reader_.page_size_);
    window_pages_ = 0;
    ETCDPP_ASSIGN(const std::size_t got, reader_.file_->read_at(number * reader_.page_size_, window_.data(), run_ * reader_.page_size_));
    if (got < reader_.page_size_) return reader_.damaged(number, "is beyond the end of the file, which has been truncated");
    window_first_ = number;
    window_pages_ = got / reader_.page_size_;
    return {};
  }

  static constexpr std::uint64_t kNear = 16;
  static constexpr std::uint64_t kLongestRun = 64;
  // A batch fits into the cache of a processor.
  static constexpr std::uint64_t kBatchPages = 128;
  static constexpr std::size_t kMostQueued = 32'768;

  PageReader& reader_;
  const RowCheck& check_row_;
  const RowVisit& visit_row_;
  std::vector<bool> reached_;
  std::vector<LeafBatch> batches_;  // one for each thread
  RowSum sum_;
  PageCheck is_outdated_;
  Place from_;
  std::uint64_t most_pages_ = std::numeric_limits<std::uint64_t>::max();
  std::optional<Place> next_;  // set when the slice is full
  base::Bytes room_;  // a value on pages of its own
  base::Bytes window_;
  std::uint64_t window_first_ = 0;
  std::uint64_t window_pages_ = 0;
  std::uint64_t run_ = 1;
};

base::Result<> PageReader::verify_metas() {
  std::array metas = {read_meta(0), read_meta(page_size_)};
  if (!metas[0] || !metas[1]) {
    ETCDPP_TRY(check_metas_readable(*file_, page_size_));
    metas = {read_meta(0), read_meta(page_size_)};
  }
  for (std::uint64_t page : {0, 1}) {
    if (!metas[page]) return damaged(page, "is not a meta page");
    // Each transaction writes the meta page that the one before it has not written. Only in a new file are the two
    // equal.
    const std::uint64_t mine = metas[page]->transaction, other = metas[1 - page] ? metas[1 - page]->transaction : 0;
    if (mine != 0 && mine % 2 != page) return damaged(page, "is the meta page of a transaction that does not write it");
    if (mine > other + 1 || other > mine + 1 || (mine == other && mine != 0)) return damaged(page, "is the meta page of a wrong transaction");
  }
  return {};
}

base::Result<> PageReader::verify_outline() {
  if (!both_metas_) {
    ETCDPP_TRY(check_metas_readable(*file_, page_size_));
    ETCDPP_TRY(read_metas());
  }
  if (!both_metas_) return base::Error(Errc::kDamaged, path() + ": one of the two meta pages is damaged");
  ETCDPP_ASSIGN(const std::uint64_t file_size, file_->size());
  // LMDB may leave the last pages unwritten if the same transaction has created and freed them, but the file is never
  // this short.
  if (file_size / page_size_ < 2) return damaged(1, "is beyond the end of the file, which has been truncated");
  if (pages() > file_size / page_size_ + kPagesNotWritten) return damaged(0, "claims more pages than the file has");
  return {};
}

base::Result<> PageReader::verify(const RowCheck& check_row, const RowVisit& visit_row, unsigned threads) {
  ETCDPP_TRY(verify_outline());
  ETCDPP_TRY(verify_metas());
  Verifier verifier(*this, check_row, visit_row, threads);
  ETCDPP_TRY(verifier.run());
  if (!verifier.sum().is_wrong()) return {};
  // A broken row may change the sum too. A caller without `check_row` looks for those itself, and can name them.
  if (!check_row && !Verifier(*this, row_is_whole, {}).run()) return {};
  return base::Error(Errc::kDamaged, path() + ": the rows are not those of the last commit, although each of them is whole; the disk has lost a write");
}

base::Result<std::optional<PageReader::Place>> PageReader::verify_slice(const Place& from, std::uint64_t pages, const RowCheck& check_row, const PageCheck& is_outdated) {
  ETCDPP_TRY(verify_outline());
  const RowVisit no_visit;
  return Verifier(*this, check_row, no_visit).run_slice(from, std::max<std::uint64_t>(pages, 1), is_outdated);
}

}  // namespace etcdpp::backend
