#include "key_table.h"

#include <algorithm>
#include <cstring>
#include <span>

#include "key_rows.h"

namespace etcdpp::inspect::database {

namespace {

constexpr std::size_t kChunk = 1u << 20;

}  // namespace

KeyTable::KeyTable() : slots_(std::size_t{1} << 16) {}

const char* KeyTable::keep(base::BytesView key) {
  if (key.size() > left_) {
    left_ = std::max(kChunk, key.size());
    chunks_.push_back(std::make_unique_for_overwrite<char[]>(left_));
    room_ = chunks_.back().get();
  }
  if (!key.empty()) std::memcpy(room_, key.data(), key.size());
  const char* kept = room_;
  room_ += key.size();
  left_ -= key.size();
  return kept;
}

void KeyTable::grow() {
  slots_.assign(slots_.size() * 2, 0);
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    std::size_t slot = entries_[i].hash & (slots_.size() - 1);
    while (slots_[slot] != 0) slot = (slot + 1) & (slots_.size() - 1);
    slots_[slot] = static_cast<std::uint32_t>(i + 1);
  }
}

KeyTable::Entry& KeyTable::at(base::BytesView key) {
  const std::uint64_t hash = value_hash(key);
  std::size_t slot = hash & (slots_.size() - 1);
  for (; slots_[slot] != 0; slot = (slot + 1) & (slots_.size() - 1)) {
    Entry& entry = entries_[slots_[slot] - 1];
    if (entry.hash == hash && entry.view() == key) return entry;
  }
  Entry entry;
  entry.key = keep(key);
  entry.key_size = static_cast<std::uint32_t>(key.size());
  entry.hash = hash;
  entries_.push_back(entry);
  slots_[slot] = static_cast<std::uint32_t>(entries_.size());
  if (entries_.size() * 2 > slots_.size()) grow();
  return entries_.back();
}

// The keys are sorted by eight bytes at a time, which are copied next to their positions. Comparing whole keys would
// cost a cache miss for each comparison, so the time would grow much faster than the number of keys.
std::vector<std::uint32_t> KeyTable::in_order() const {
  constexpr std::size_t kWord = 8;
  struct Item {
    std::uint64_t word;
    /// The number of the key's bytes in the word, or kWord + 1 if more follow.
    std::uint32_t length;
    std::uint32_t position;
  };
  const auto before = [](const Item& a, const Item& b) { return a.word != b.word ? a.word < b.word : a.length < b.length; };
  std::vector<Item> items(entries_.size());
  for (std::size_t i = 0; i < items.size(); ++i) items[i].position = static_cast<std::uint32_t>(i);
  // Each of these runs has keys that are equal in their first `depth` bytes.
  struct Run {
    std::span<Item> items;
    std::size_t depth;
  };
  std::vector<Run> runs{{items, 0}};
  while (!runs.empty()) {
    const Run run = runs.back();
    runs.pop_back();
    for (Item& item : run.items) {
      const base::BytesView rest = entries_[item.position].view().substr(run.depth);
      char word[kWord] = {};
      rest.copy(word, kWord);
      item.word = base::get_be64(word);
      item.length = static_cast<std::uint32_t>(std::min(rest.size(), kWord + 1));
    }
    if (!std::is_sorted(run.items.begin(), run.items.end(), before)) std::sort(run.items.begin(), run.items.end(), before);
    for (std::size_t first = 0, end = 1; first < run.items.size(); first = end++) {
      while (end < run.items.size() && !before(run.items[first], run.items[end])) ++end;
      if (end - first > 1) runs.push_back({run.items.subspan(first, end - first), run.depth + kWord});
    }
  }
  std::vector<std::uint32_t> positions;
  positions.reserve(items.size());
  for (const Item& item : items) positions.push_back(item.position);
  return positions;
}

}  // namespace etcdpp::inspect::database
