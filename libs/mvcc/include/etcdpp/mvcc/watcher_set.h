#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/random.h>
#include <etcdpp/mvcc/key_range.h>

namespace etcdpp::mvcc {

/// Finds the watchers that want a key: watchers of a single key through a hash table, those of ranges through an
/// interval tree.
///
/// The entries are opaque pointers, which the set never dereferences. Equal ranges share a node, so a lookup costs the
/// same with ten thousand watchers of one prefix as with one.
/// Threads: one owner. The shape of the tree depends only on the calls and on the seed. It is a treap, so clients that
/// choose their ranges cannot make it deep without knowing the seed.
class WatcherSet {
 public:
  explicit WatcherSet(std::uint64_t seed = 1);
  ~WatcherSet();
  WatcherSet(const WatcherSet&) = delete;
  WatcherSet& operator=(const WatcherSet&) = delete;

  void insert(const KeyRange& range, void* entry);
  /// Removes an entry that was inserted with this range.
  void erase(const KeyRange& range, void* entry);
  void clear();

  /// Calls visit(void*) for each entry whose range contains `key`. The set must not change meanwhile.
  template <typename Visit>
  void match(base::BytesView key, Visit visit) const {
    if (const auto single = singles_.find(key); single != singles_.end()) {
      for (void* entry : single->second) visit(entry);
    }
    if (root_ != nullptr) stab(key, [](void* context, void* entry) { (*static_cast<Visit*>(context))(entry); }, &visit);
  }

  /// Calls visit(void*) for each entry.
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const auto& [key, entries] : singles_) {
      for (void* entry : entries) visit(entry);
    }
    walk([](void* context, void* entry) { (*static_cast<Visit*>(context))(entry); }, &visit);
  }

  std::size_t size() const { return size_; }

 private:
  struct Node;
  /// The entries of one range. A client may have 100,000 watchers of one key, so a long list knows where each entry is,
  /// and erasing one needs no search.
  class Entries {
   public:
    void insert(void* entry);
    void erase(void* entry);
    bool empty() const { return list_.empty(); }
    std::vector<void*>::const_iterator begin() const { return list_.begin(); }
    std::vector<void*>::const_iterator end() const { return list_.end(); }

   private:
    static constexpr std::size_t kLong = 64;
    std::vector<void*> list_;
    std::unordered_map<void*, std::size_t> places_;  // empty until the list has been long
  };
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(base::BytesView key) const { return std::hash<base::BytesView>{}(key); }
  };
  using Visitor = void (*)(void* context, void* entry);

  void stab(base::BytesView key, Visitor visit, void* context) const;
  void walk(Visitor visit, void* context) const;

  std::unordered_map<base::Bytes, Entries, KeyHash, std::equal_to<>> singles_;
  Node* root_ = nullptr;
  base::Random random_;
  std::size_t size_ = 0;
};

}  // namespace etcdpp::mvcc
