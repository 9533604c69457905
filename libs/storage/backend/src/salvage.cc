// page_reader.cc describes the format. Here, each node is checked by itself.

#include <etcdpp/backend/salvage.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <utility>

#include <etcdpp/base/page_bounds.h>

#include "page.h"
#include "page_view.h"
#include "row_parts.h"

namespace etcdpp::backend {

namespace {

constexpr std::uint64_t kLargestValue = std::uint64_t{512} << 20;
constexpr const char* kBrokenMeta = "is a damaged meta page, so the newest commit may be lost";
constexpr const char* kTrees[] = {"key", "own", "small"};

template <typename T>
T load(const char* at) {
  T v;
  std::memcpy(&v, at, sizeof v);
  return v;
}

struct Meta {
  std::uint64_t page_size = 0;
  std::uint64_t transaction = 0;
  std::uint64_t main_root = kNoPage;
};

std::optional<Meta> read_meta(base::File& file, std::uint64_t offset) {
  char bytes[kPageHead + kMetaSize];
  const auto got = file.read_at(offset, bytes, sizeof bytes);
  if (!got || *got != sizeof bytes) return std::nullopt;
  const char* meta = bytes + kPageHead;
  if (!(load<std::uint16_t>(bytes + 10) & kMetaPage) || load<std::uint32_t>(meta) != kMagic || load<std::uint32_t>(meta + kMetaVersionAt) != kVersion)
    return std::nullopt;
  Meta out;
  out.page_size = load<std::uint32_t>(meta + kMetaFreeTreeAt);
  if (out.page_size < kSmallestPage || out.page_size > kLargestPage || (out.page_size & (out.page_size - 1)) != 0) return std::nullopt;
  out.main_root = tree_root(meta + kMetaMainTreeAt);
  out.transaction = base::get_le64(meta + kMetaTransactionAt);
  return out;
}

// A branch or leaf page. Only its header is trusted; everything else is checked before it is used.
class Page {
 public:
  Page(std::uint64_t number, base::Bytes bytes) : number_(number), bytes_(std::move(bytes)) {}
  std::uint64_t number() const { return number_; }
  bool is_branch() const { return (load<std::uint16_t>(bytes_.data() + 10) & ~kKeepFlags) == kBranchPage; }
  bool is_leaf() const { return (load<std::uint16_t>(bytes_.data() + 10) & ~kKeepFlags) == kLeafPage; }
  std::size_t count() const { return (load<std::uint16_t>(bytes_.data() + 12) - kPageHead) / 2; }

  const char* check_head() const {
    if (load<std::uint64_t>(bytes_.data()) != number_) return "has the number of another page";
    if (!is_branch() && !is_leaf()) return "is neither a branch nor a leaf";
    const std::size_t lower = load<std::uint16_t>(bytes_.data() + 12), upper = load<std::uint16_t>(bytes_.data() + 14);
    if (lower < kPageHead || lower % 2 != 0 || lower > upper || upper > bytes_.size()) return "has wrong bounds";
    return nullptr;
  }
  const char* check_node(std::size_t i) const {
    const std::size_t at = node(i);
    if (at < kPageHead + 2 * count() || at + kNodeHead > bytes_.size()) return "has a node outside of the page";
    if (at + kNodeHead + key(i).size() > bytes_.size()) return "has a key outside of the page";
    if (is_leaf() && at + kNodeHead + key_size(at) + in_page(at) > bytes_.size()) return "has a value outside of the page";
    return nullptr;
  }
  std::size_t node(std::size_t i) const { return load<std::uint16_t>(bytes_.data() + kPageHead + 2 * i); }
  base::BytesView key(std::size_t i) const { return base::BytesView(bytes_).substr(node(i) + kNodeHead, key_size(node(i))); }
  std::uint64_t child(std::size_t i) const {
    const char* at = bytes_.data() + node(i);
    return load<std::uint16_t>(at) | std::uint64_t{load<std::uint16_t>(at + 2)} << 16 | std::uint64_t{load<std::uint16_t>(at + 4)} << 32;
  }
  std::uint16_t node_flags(std::size_t i) const { return load<std::uint16_t>(bytes_.data() + node(i) + 4); }
  std::uint64_t value_size(std::size_t i) const { return data_size(node(i)); }
  base::BytesView value(std::size_t i) const {
    const std::size_t at = node(i);
    return base::BytesView(bytes_).substr(at + kNodeHead + key_size(at), in_page(at));
  }

 private:
  std::size_t key_size(std::size_t at) const { return load<std::uint16_t>(bytes_.data() + at + 6); }
  std::uint64_t data_size(std::size_t at) const {
    return load<std::uint16_t>(bytes_.data() + at) | std::uint64_t{load<std::uint16_t>(bytes_.data() + at + 2)} << 16;
  }
  std::size_t in_page(std::size_t at) const {
    return (load<std::uint16_t>(bytes_.data() + at + 4) & kBigData) ? 8 : static_cast<std::size_t>(data_size(at));
  }
  std::uint64_t number_;
  base::Bytes bytes_;
};

class Salvage {
 public:
  Salvage(base::File& file, std::uint64_t file_size, std::uint64_t page_size, const SalvageVisitor& visit)
      : file_(file), file_size_(file_size), page_size_(page_size), reached_(file_size / page_size, false), visit_(visit) {}

  // `broken_meta` is the number of the invalid meta page, if there is one beside the valid one.
  base::Result<SalvageReport> run(std::optional<std::uint64_t> main_root, std::optional<std::uint64_t> broken_meta, const LossVisitor& told) {
    broken_meta_ = broken_meta;
    if (!main_root) {
      lose({}, {}, 0, 0, "both meta pages are damaged");
    } else {
      struct Tree {
        std::string name;
        std::uint64_t root;
        std::size_t depth;
        std::uint64_t entries;
      };
      std::vector<Tree> trees;
      const Visit tree = [&](const Page& page, std::size_t i) -> base::Result<> {
        const base::BytesView record = page.value(i);
        if (!(page.node_flags(i) & kSubTree) || record.size() != kTreeRecordSize) {
          // Nothing is known about any tree.
          lose({}, {}, page.number(), page.node(i), "has a row in the main tree that is not a tree");
        } else {
          trees.push_back({std::string(page.key(i)), tree_root(record.data()), tree_depth(record.data()), tree_entries(record.data())});
        }
        return {};
      };
      if (*main_root != kNoPage) ETCDPP_TRY(descend(*main_root, {}, {}, 0, tree));
      for (const Tree& tree_there : trees) {
        if (tree_there.root == kNoPage || std::find(std::begin(kTrees), std::end(kTrees), tree_there.name) == std::end(kTrees)) continue;
        leaf_depth_ = tree_there.depth;
        const std::uint64_t losses_before = report_.loss_count;
        entries_ = rows_lost_ = 0;
        ETCDPP_TRY(walk_rows(tree_there.name, tree_there.root));
        // The tree looks valid, but its number of rows is wrong. It is only a part of the right tree, or it belongs to
        // an older commit.
        if (entries_ != tree_there.entries && report_.loss_count == losses_before + rows_lost_)
          lose(tree_there.name, {}, tree_there.root, 0, "is the root of a tree whose number of rows is wrong");
      }
      // A tree that was emptied also looks valid, and its number of rows is right: zero.
      if (report_.loss_count == 0 && live_bytes_written_ && *live_bytes_written_ != live_bytes_) {
        const bool has_small = std::any_of(trees.begin(), trees.end(), [](const Tree& there) { return there.name == "small" && there.root != kNoPage; });
        lose(has_small ? "key" : "small", {}, 0, 0,
             "names trees whose rows take " + std::to_string(live_bytes_) + " bytes, but " + std::to_string(*live_bytes_written_) + " bytes were written: rows are missing");
      }
      // The lost commit may be the newest one, which created a tree.
      for (const char* name : kTrees)
        if (broken_meta && std::none_of(trees.begin(), trees.end(), [&](const Tree& there) { return there.name == name && there.root != kNoPage; }))
          lose(name, {}, *broken_meta, 0, kBrokenMeta);
    }
    if (told) ETCDPP_TRY(told(report_));
    if (report_.loss_count > 0) ETCDPP_TRY(outside());
    return std::move(report_);
  }

 private:
  using Range = base::PageBounds;
  using Visit = std::function<base::Result<>(const Page& page, std::size_t i)>;
  struct Place {
    std::uint64_t page;
    std::size_t node;
  };
  using Pieces = std::map<std::uint32_t, Place>;  // indexed by the number of the part; 0 is the first one

  void lose(const std::string& tree, Range range, std::uint64_t page, std::size_t offset, std::string what) {
    if (++report_.loss_count > SalvageReport::kMostLosses + 1) return;
    SalvageLoss loss{page, page * page_size_ + offset, std::move(what), tree, std::move(range.first), std::move(range.end)};
    // There are too many losses to keep. From here on, everything may be lost.
    if (report_.loss_count > SalvageReport::kMostLosses) loss = {0, 0, "there is more damage than can be listed", {}, {}, std::nullopt};
    report_.losses.push_back(std::move(loss));
  }

  base::Result<std::optional<Page>> read(std::uint64_t number, const char*& why) {
    base::Bytes bytes(page_size_, '\0');
    ETCDPP_ASSIGN(const std::size_t got, file_.read_at(number * page_size_, bytes.data(), bytes.size()));
    why = got == bytes.size() ? nullptr : "is beyond the end of the file, which has been truncated";
    if (why) return std::optional<Page>();
    Page page(number, std::move(bytes));
    why = page.check_head();
    if (why) return std::optional<Page>();
    return std::optional(std::move(page));
  }

  // The stored bytes of a row, or nothing if its overflow pages are damaged.
  base::Result<std::optional<base::BytesView>> value(const Page& page, std::size_t i) {
    if (!(page.node_flags(i) & kBigData)) return std::optional(page.value(i));
    const std::uint64_t first = base::get_le64(page.value(i).data()), size = page.value_size(i);
    if (first < 2 || first >= reached_.size() || size > kLargestValue || first * page_size_ + kPageHead + size > file_size_)
      return std::optional<base::BytesView>();
    char head[kPageHead];
    ETCDPP_ASSIGN(std::size_t got, file_.read_at(first * page_size_, head, sizeof head));
    if (got != sizeof head || base::get_le64(head) != first || (load<std::uint16_t>(head + 10) & ~kKeepFlags) != kOverflowPage)
      return std::optional<base::BytesView>();
    room_.resize(size);
    ETCDPP_ASSIGN(got, file_.read_at(first * page_size_ + kPageHead, room_.data(), size));
    if (got != size) return std::optional<base::BytesView>();
    return std::optional(base::BytesView(room_));
  }

  base::Result<> walk_rows(const std::string& tree, std::uint64_t root) {
    base::Bytes last;
    const Visit row = [&](const Page& page, std::size_t i) -> base::Result<> {
      ++entries_;
      if (!last.empty() && page.key(i) <= last) {
        lose(tree, {last, std::nullopt}, page.number(), page.node(i), "has keys out of order");
        return {};
      }
      last = page.key(i);
      ETCDPP_ASSIGN(const auto stored, value(page, i));
      if (!stored) {
        lose_row(tree, page.key(i), page, i, "has a row whose overflow pages are damaged");
        return {};
      }
      if (tree == "own") {
        if (page.key(i) == own_key::kLiveBytes) live_bytes_written_ = decode_own_row(page.key(i), *stored);
        return {};
      }
      if (tree == "key") return take_item(page, i, *stored);
      if (const auto found = decode_small(page, i, *stored, true)) {
        ++report_.rows_in_tree;
        live_bytes_ += live_size(found->key.size(), found->value.size());
        return visit_(*found);
      }
      lose_row(tree, page.key(i), page, i, "has a row whose checksum is wrong");
      return {};
    };
    ETCDPP_TRY(descend(root, tree, {}, 0, row));
    if (join_.open()) {
      join_.give_up();
      lose_joined();
    }
    // The newest commit may be lost. Its rows of bucket `key` come after all others.
    if (broken_meta_) lose(tree, {last + '\0', std::nullopt}, *broken_meta_, 0, kBrokenMeta);
    return {};
  }

  void lose_row(const std::string& tree, base::BytesView key, const Page& page, std::size_t i, const char* what) {
    ++rows_lost_;
    lose(tree, {base::Bytes(key), base::Bytes(key) + '\0'}, page.number(), page.node(i), what);
  }

  // The row that was being joined is not complete. The parts that were found may complete a row outside the trees.
  void lose_joined() {
    const Place at = under_way_.front();
    ++rows_lost_;
    lose("key", {base::Bytes(join_.key()), base::Bytes(join_.key()) + '\0'}, at.page, 0, "has a row of which parts are missing");
    Pieces& pieces = pieces_[base::Bytes(join_.key())];
    for (std::uint32_t number = 0; number < under_way_.size(); ++number) pieces.emplace(number, under_way_[number]);
    under_way_.clear();
  }

  base::Result<> take_item(const Page& page, std::size_t i, base::BytesView stored) {
    const base::BytesView key = page.key(i);
    auto taken = join_.take(key, stored);
    if (taken == RowJoin::Taken::kWrong && !under_way_.empty()) {
      lose_joined();
      taken = join_.take(key, stored);
    }
    if (taken == RowJoin::Taken::kWrong) {
      const auto piece = piece_of(key, stored);
      if (piece) pieces_[piece->row].emplace(piece->number, Place{page.number(), i});
      lose_row("key", piece ? base::BytesView(piece->row) : key, page, i, piece ? "has a part of a row whose first part is missing" : "has a row whose checksum is wrong");
      return {};
    }
    if (taken == RowJoin::Taken::kMore) {
      under_way_.push_back({page.number(), i});
      return {};
    }
    const bool in_parts = !under_way_.empty();
    const std::uint64_t at = in_parts ? under_way_.front().page : page.number();
    under_way_.clear();
    ++report_.rows_in_tree;
    live_bytes_ += live_size(join_.key().size(), join_.value().size());
    return visit_({Bucket::kKey, join_.key(), join_.value(), at, true, in_parts});
  }

  struct Piece {
    base::Bytes row;
    std::uint32_t number;  // 0 is the first part
  };
  static std::optional<Piece> piece_of(base::BytesView key, base::BytesView stored) {
    const std::uint8_t bucket = static_cast<std::uint8_t>(Bucket::kKey);
    if (verified(bucket, key, stored, RowFormat::kHead)) return Piece{base::Bytes(key), 0};
    if (!verified(bucket, key, stored, RowFormat::kPart) || row_of_part(key).empty()) return std::nullopt;
    return Piece{base::Bytes(row_of_part(key)), get_be32(key.data() + key.size() - 4)};
  }

  std::optional<SalvagedRow> decode_small(const Page& page, std::size_t i, base::BytesView stored, bool in_tree) {
    const auto small = decode_small_row(page.key(i), stored);
    if (!small) return std::nullopt;
    return SalvagedRow{small->bucket, small->key, small->value, page.number(), in_tree};
  }

  // Decodes a row of a leaf that no tree reaches. The checksum tells to which tree it belongs.
  std::optional<SalvagedRow> decode_any(const Page& page, std::size_t i, base::BytesView stored) {
    if (const auto plain = verified(static_cast<std::uint8_t>(Bucket::kKey), page.key(i), stored, RowFormat::kPlain))
      return SalvagedRow{Bucket::kKey, page.key(i), *plain, page.number(), false};
    return decode_small(page, i, stored, false);
  }

  base::Result<> descend(std::uint64_t number, const std::string& tree, const Range& range, std::size_t depth, const Visit& visit) {
    const auto lost = [&](const char* what) -> base::Result<> {
      lose(tree, range, number, 0, what);
      return {};
    };
    if (depth >= kDeepestTree) return lost("is deeper than a tree can be");
    if (number < 2 || number >= reached_.size()) return lost("is beyond the end of the file");
    if (reached_[number]) return lost("belongs to two branches");
    const char* why = nullptr;
    ETCDPP_ASSIGN(const auto page, read(number, why));
    if (!page) return lost(why);
    if (page->is_leaf()) {
      if (leaf_depth_ != 0 && leaf_depth_ != depth + 1) return lost("is a leaf at another depth than the others of its tree");
      if (!belongs(*page, tree, range)) return {};
    }
    reached_[number] = true;
    const auto whole = [&](std::size_t n) { return n < page->count() && !page->check_node(n); };
    if (page->is_leaf()) {
      for (std::size_t i = 0; i < page->count(); ++i) {
        if (whole(i)) {
          ETCDPP_TRY(visit(*page, i));
          continue;
        }
        Range around = range;
        if (i > 0 && whole(i - 1)) around.first = page->key(i - 1);
        if (whole(i + 1)) around.end = base::Bytes(page->key(i + 1));
        lose(tree, std::move(around), number, 0, page->check_node(i));
      }
      return {};
    }
    // If separators are out of order, nobody knows which of them are wrong, or what is below them.
    const base::KeyAt key_at = key_of(*page);
    const std::vector<bool> placed = base::placed_separators(page->count(), key_at, range);
    for (std::size_t i = 0; i < page->count(); ++i)
      if (!placed[i]) lose(tree, range, number, 0, whole(i) ? "has separators out of order" : page->check_node(i));
    for (std::size_t i = 0; i < page->count(); ++i) {
      if (!placed[i]) continue;
      const Range below = base::below_separator(i, placed, key_at, range);
      ETCDPP_TRY(descend(page->child(i), tree, below, depth + 1, visit));
    }
    return {};
  }

  static base::KeyAt key_of(const Page& page) {
    return [&page](std::size_t i) -> std::optional<base::BytesView> {
      if (page.check_node(i)) return std::nullopt;
      // The first key of a branch has no meaning: its child contains everything below the second key.
      return page.is_branch() && i == 0 ? base::BytesView() : page.key(i);
    };
  }

  // Whether the keys of a leaf are in order and within the range of the branches above it. Otherwise the leaf is in the
  // wrong place: its range is lost here, and its rows are looked at again together with the pages that no tree reaches.
  bool belongs(const Page& page, const std::string& tree, const Range& range) {
    auto own = base::misplaced_keys(page.count(), key_of(page), range);
    if (!own) return true;
    lose(tree, range, page.number(), 0, "has keys out of order, or keys that belong to another page");
    // The separators may be wrong instead.
    lose(tree, std::move(*own), page.number(), 0, "has keys that belong to another page, so the rows of those keys may be lost");
    return false;
  }

  base::Result<> outside() {
    for (std::uint64_t number = 2; number < reached_.size(); ++number) {
      if (reached_[number]) continue;
      const char* why = nullptr;
      ETCDPP_ASSIGN(const auto page, read(number, why));
      if (!page || !page->is_leaf()) continue;
      for (std::size_t i = 0; i < page->count(); ++i) {
        if (page->check_node(i) || (page->node_flags(i) & kSubTree)) continue;
        ETCDPP_ASSIGN(const auto stored, value(*page, i));
        if (!stored) continue;
        if (auto piece = piece_of(page->key(i), *stored)) {
          pieces_[std::move(piece->row)].emplace(piece->number, Place{number, i});
          continue;
        }
        const auto row = decode_any(*page, i, *stored);
        if (!row) continue;
        ++report_.rows_outside;
        ETCDPP_TRY(visit_(*row));
      }
    }
    return outside_in_parts();
  }

  // Rows never change, so parts from different commits fit together.
  base::Result<> outside_in_parts() {
    for (const auto& [row, pieces] : pieces_) {
      RowJoin join;
      auto taken = RowJoin::Taken::kMore;
      for (auto piece = pieces.begin(); taken == RowJoin::Taken::kMore && piece != pieces.end(); ++piece) {
        const char* why = nullptr;
        ETCDPP_ASSIGN(const auto page, read(piece->second.page, why));
        if (!page) break;
        ETCDPP_ASSIGN(const auto stored, value(*page, piece->second.node));
        if (!stored) break;
        taken = join.take(page->key(piece->second.node), *stored);
      }
      if (taken != RowJoin::Taken::kRow) continue;
      ++report_.rows_outside;
      ETCDPP_TRY(visit_({Bucket::kKey, join.key(), join.value(), pieces.begin()->second.page, false, true}));
    }
    return {};
  }

  base::File& file_;
  const std::uint64_t file_size_;
  const std::uint64_t page_size_;
  std::vector<bool> reached_;
  const SalvageVisitor& visit_;
  SalvageReport report_;
  std::optional<std::uint64_t> broken_meta_;
  std::size_t leaf_depth_ = 0;  // 0 means not known
  std::uint64_t entries_ = 0, rows_lost_ = 0;  // for the tree that is being read
  std::uint64_t live_bytes_ = 0;               // for all rows in the trees
  std::optional<std::uint64_t> live_bytes_written_;
  base::Bytes room_;
  RowJoin join_;
  std::vector<Place> under_way_;  // the parts of the row that join_ puts together
  std::map<base::Bytes, Pieces> pieces_;  // parts of rows that are incomplete in the tree
};

}  // namespace

PlaceInTree place_in_tree(Bucket bucket, base::BytesView key) {
  if (bucket == Bucket::kKey) return {"key", base::Bytes(key)};
  return {"small", small_tree_key(bucket, key)};
}

bool SalvageReport::may_have_lost(Bucket bucket, base::BytesView key) const {
  const PlaceInTree place = place_in_tree(bucket, key);
  return std::any_of(losses.begin(), losses.end(), [&](const SalvageLoss& loss) {
    return loss.tree.empty() || (loss.tree == place.tree && place.key >= loss.first && (!loss.end || place.key < *loss.end));
  });
}

base::Result<SalvageReport> salvage(base::Env& env, const std::string& path, const SalvageVisitor& visit, const LossVisitor& lost) {
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(const std::uint64_t file_size, file->size());
  const auto first = read_meta(*file, 0);
  auto second = first ? read_meta(*file, first->page_size) : std::nullopt;
  for (std::uint64_t at = 512; !first && !second && at <= 32768; at *= 2) {
    second = read_meta(*file, at);
    if (second && second->page_size != at) second.reset();
  }
  const auto meta = first && (!second || first->transaction >= second->transaction) ? first : second;
  Salvage all(*file, file_size, meta ? meta->page_size : kUsualPageSize, visit);
  std::optional<std::uint64_t> broken_meta;
  if (meta && !(first && second)) broken_meta = first ? 1 : 0;
  return all.run(meta ? std::optional(meta->main_root) : std::nullopt, broken_meta, lost);
}

}  // namespace etcdpp::backend
