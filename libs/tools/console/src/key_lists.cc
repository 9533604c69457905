#include "key_lists.h"

#include <algorithm>
#include <cstring>
#include <ranges>
#include <utility>
#include <vector>

#include "branches.h"
#include "readable.h"

namespace etcdpp::console {

namespace {

/// Counts all rows of a list, and keeps those of the page that was asked for.
class KeyList {
 public:
  KeyList(const KeyStore& store, const Question& question, std::int64_t revision, std::uint64_t skip)
      : store_(store),
        catalog_(store.catalog()),
        prefix_(bytes_of(parameter(question, "prefix"))),
        search_(bytes_of(parameter(question, "search"))),
        revision_(revision),
        skip_(skip) {}

  void add_living_keys() {
    if (!search_.empty()) return add_found_keys(false);
    for_each_branch(catalog_, prefix_, [&](const Branch& branch) {
      std::uint64_t keys = 0, bytes = 0;
      std::int64_t changed = 0;
      for (std::size_t position = branch.first; position < branch.end; ++position) {
        const KeyCatalog::Change* change = catalog_.key(position).at(revision_);
        if (!change || change->deleted) continue;
        ++keys;
        bytes += change->bytes;
        changed = std::max(changed, change->main);
      }
      keys_ += keys;
      if (keys == 0 || !count_row()) return;
      rows_.push_back({{"name", name_of(branch.name)}, {"bytes", bytes}, {"revision", changed}});
      if (branch.is_folder) rows_.back()["keys"] = keys;
    });
  }

  /// Call this before the deleted keys are added.
  void add_deleted_prefixes() {
    if (!search_.empty()) return;
    for (const DeletedPrefix& deleted : find_deleted_prefixes(catalog_, revision_, store_.prefix(), prefix_)) {
      const std::string command = store_.undo_command(deleted);
      if (command.empty() || deleted.prefix.size() > kLongestName) continue;
      deleted_prefixes_.push_back(deleted);
      prefixes_.push_back({{"what", "The prefix " + readable_line(deleted.prefix) + " was deleted at revision " +
                                        std::to_string(deleted.last) + ". This command brings back its " +
                                        std::to_string(deleted.keys) + " keys."},
                           {"commands", Json::array({command})}});
    }
  }

  void add_found_keys(bool deleted) {
    const auto [first, end] = catalog_.with_prefix(prefix_);
    for (std::size_t position = first; position < end; ++position) {
      const KeyCatalog::Key key = catalog_.key(position);
      const KeyCatalog::Change* change = key.at(revision_);
      if (!change || change->deleted != deleted || !matches(key)) continue;
      ++keys_;
      if (!count_row()) continue;
      add_row(key, *change);
      const auto has_it = [&](const DeletedPrefix& all) {
        return key.name.starts_with(all.prefix) && all.first <= change->main && change->main <= all.last;
      };
      if (deleted && key.name.size() <= kLongestName && std::ranges::none_of(deleted_prefixes_, has_it))
        rows_.back()["command"] = store_.undo_command(key, *change);
    }
  }

  /// The newest comes first.
  void add_changes() {
    std::vector<char> wanted(catalog_.size());
    const auto [first, end] = catalog_.with_prefix(prefix_);
    for (std::size_t position = first; position < end; ++position)
      wanted[position] = static_cast<char>(matches(catalog_.key(position)));
    const auto events = catalog_.events();
    const auto later = std::ranges::partition_point(events, [&](const KeyCatalog::Event& event) {
      return catalog_.key(event.key).changes[event.change].main <= revision_;
    });
    for (auto event = std::make_reverse_iterator(later); event != events.rend(); ++event) {
      if (!wanted[event->key] || !count_row()) continue;
      const KeyCatalog::Key key = catalog_.key(event->key);
      add_row(key, key.changes[event->change]);
    }
  }

  Json take() {
    return {{"revision", revision_},
            {"newest", catalog_.revision()},
            {"compacted", catalog_.compacted()},
            {"caveats", store_.caveats()},
            {"keys", keys_},
            {"total", total_},
            {"skip", skip_},
            {"page", kRows},
            {"prefixes", std::move(prefixes_)},
            {"rows", std::move(rows_)}};
  }

 private:
  bool matches(const KeyCatalog::Key& key) const {
    return search_.empty() || ::memmem(key.name.data(), key.name.size(), search_.data(), search_.size()) != nullptr;
  }

  /// Whether the row is on the page.
  bool count_row() { return total_++ >= skip_ && rows_.size() < kRows; }

  void add_row(const KeyCatalog::Key& key, const KeyCatalog::Change& change) {
    rows_.push_back({{"name", name_of(key.name)},
                     {"bytes", std::uint64_t{change.bytes}},
                     {"revision", change.main},
                     {"deleted", change.deleted != 0}});
  }

  const KeyStore& store_;
  const KeyCatalog& catalog_;
  const base::Bytes prefix_, search_;
  const std::int64_t revision_;
  const std::uint64_t skip_;
  std::uint64_t keys_ = 0, total_ = 0;
  std::vector<DeletedPrefix> deleted_prefixes_;
  Json rows_ = Json::array(), prefixes_ = Json::array();
};

}  // namespace

Answer list_keys(const KeyStore& store, const Question& question) {
  ETCDPP_ASSIGN(const std::int64_t asked, number(question, "rev"));
  ETCDPP_ASSIGN(const std::int64_t skip, number(question, "skip"));
  const auto revision = store.catalog().resolve(asked);
  if (!revision) return refusal(revision.error().context);
  KeyList list(store, question, *revision, static_cast<std::uint64_t>(skip));
  const std::string_view which = parameter(question, "list");
  if (which == "deleted") {
    list.add_deleted_prefixes();
    list.add_found_keys(true);
  } else if (which == "changes") {
    list.add_changes();
  } else {
    list.add_living_keys();
  }
  return list.take();
}

}  // namespace etcdpp::console
