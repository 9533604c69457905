#pragma once

#include <unordered_map>

#include <etcdpp/base/bytes.h>

namespace etcdpp::server {

/// Keeps equal blocks of unsent responses in memory only once.
///
/// A watch response cannot end within a revision, and one revision may delete a gigabyte. Without this pool, each stream
/// whose client does not read would hold a copy of it.
///
/// Threads: one. Ownership: the pool keeps a block until sweep() finds that no response uses it any more.
class BlockPool {
 public:
  /// A block with these bytes. They are copied only if the pool has no such block.
  const base::SharedBytes& block(base::BytesView bytes) {
    if (const auto known = blocks_.find(bytes); known != blocks_.end()) return known->second;
    const base::SharedBytes copy(bytes);
    return blocks_.emplace(copy.view(), copy).first->second;
  }
  void sweep() {
    std::erase_if(blocks_, [](const auto& entry) { return entry.second.unique(); });
  }
  bool empty() const { return blocks_.empty(); }

 private:
  std::unordered_map<base::BytesView, base::SharedBytes> blocks_;  // each key points into its value
};

}  // namespace etcdpp::server
