#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect::database {

/// A set of keys, with the numbers that `stats` needs. It is a hash table, with the keys stored next to each other in large
/// chunks, because millions of keys are looked up once per row.
class KeyTable {
 public:
  struct Entry {
    const char* key = nullptr;
    std::uint32_t key_size = 0;
    std::uint32_t revisions = 0;
    /// The size of all rows of the key, and of the newest one.
    std::uint64_t bytes = 0;
    std::uint32_t newest_bytes = 0;
    bool deleted = false;
    std::uint64_t hash = 0;
    base::BytesView view() const { return {key, key_size}; }
  };

  KeyTable();
  /// Finds the entry of a key, or adds it. The reference is valid until the next call.
  Entry& at(base::BytesView key);
  /// The same, but the result is the position of the entry in entries(), which never changes.
  std::size_t position(base::BytesView key) {
    const Entry& entry = at(key);
    return static_cast<std::size_t>(&entry - entries_.data());
  }
  /// The positions of all entries, in the order of their keys.
  std::vector<std::uint32_t> in_order() const;
  std::size_t size() const { return entries_.size(); }
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  void grow();
  const char* keep(base::BytesView key);

  std::vector<Entry> entries_;
  /// An index into entries_ plus one. 0 means that the slot is empty.
  std::vector<std::uint32_t> slots_;
  std::vector<std::unique_ptr<char[]>> chunks_;
  char* room_ = nullptr;
  std::size_t left_ = 0;
};

}  // namespace etcdpp::inspect::database
