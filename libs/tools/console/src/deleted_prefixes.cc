#include "deleted_prefixes.h"

#include <algorithm>
#include <cstddef>
#include <span>

namespace etcdpp::console {

namespace {

using inspect::database::KeyCatalog;

constexpr std::size_t kMaxDeletedPrefixes = 5;
/// The search gives up after it has looked at each key this often, on average.
constexpr std::size_t kLooksPerKey = 20;

class PrefixSearch {
 public:
  PrefixSearch(const KeyCatalog& catalog, std::int64_t revision, base::BytesView read)
      : catalog_(catalog), revision_(revision), read_(read), looks_left_(kLooksPerKey * (catalog.size() + 1000)) {
    const auto later = std::ranges::partition_point(
        catalog.events(), [&](const KeyCatalog::Event& event) { return change_of(event).main <= revision; });
    events_ = {catalog.events().begin(), later};
  }

  bool has_more() const { return !events_.empty() && looks_left_ > 0; }

  /// Takes the newest change, and the deletions before it as long as all together have emptied a prefix.
  DeletedPrefix take_newest() {
    const std::int64_t last = change_of(events_.back()).main;
    DeletedPrefix run{.prefix = name_of(events_.back()), .first = last, .last = last};
    const std::size_t before = events_.size();
    for (; !events_.empty(); events_ = events_.first(events_.size() - 1)) {
      const KeyCatalog::Change& change = change_of(events_.back());
      if (!change.deleted || change.main <= catalog_.compacted()) break;
      const base::BytesView name = name_of(events_.back());
      const base::BytesView common(name.begin(), std::ranges::mismatch(name, run.prefix).in1);
      const bool is_new = common != run.prefix || events_.size() == before;
      if (is_new && !is_emptied(common, last)) break;
      run.prefix = common;
      run.first = change.main;
      run.keys += catalog_.key(events_.back().key).at(revision_) == &change;
    }
    if (events_.size() == before) events_ = events_.first(before - 1);
    // The operator knows /shop/, and not that all its keys began with /shop/item-.
    const base::BytesView folder = run.prefix.substr(0, run.prefix.rfind('/') + 1);
    if (run.keys > 1 && is_emptied(folder, last)) run.prefix = folder;
    return run;
  }

 private:
  base::BytesView name_of(const KeyCatalog::Event& event) const { return catalog_.key(event.key).name; }
  const KeyCatalog::Change& change_of(const KeyCatalog::Event& event) const {
    return catalog_.key(event.key).changes[event.change];
  }

  bool is_emptied(base::BytesView prefix, std::int64_t revision) {
    if (prefix.empty() || prefix.size() < read_.size()) return false;
    const auto [first, end] = catalog_.with_prefix(prefix);
    for (std::size_t position = first; position < end; ++position) {
      if (looks_left_ > 0) --looks_left_;
      const KeyCatalog::Change* change = catalog_.key(position).at(revision);
      if (change && !change->deleted) return false;
    }
    return true;
  }

  const KeyCatalog& catalog_;
  const std::int64_t revision_;
  const base::BytesView read_;
  std::span<const KeyCatalog::Event> events_;
  std::size_t looks_left_;
};

}  // namespace

std::vector<DeletedPrefix> find_deleted_prefixes(const KeyCatalog& catalog, std::int64_t revision, base::BytesView read,
                                                 base::BytesView shown) {
  std::vector<DeletedPrefix> found;
  for (PrefixSearch search(catalog, revision, read); search.has_more() && found.size() < kMaxDeletedPrefixes;) {
    const DeletedPrefix run = search.take_newest();
    if (run.keys > 1 && (run.prefix.starts_with(shown) || shown.starts_with(run.prefix))) found.push_back(run);
  }
  return found;
}

}  // namespace etcdpp::console
