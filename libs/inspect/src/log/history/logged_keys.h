#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "log/walk/effective_log.h"

namespace etcdpp::inspect::log {

/// An ordered table of keys that takes 48 bytes for each, because keys and values stay in the log.
///
/// Slots are sorted in leaves. Finding a key reads it from the log once; adding one reads a few of its neighbours.
/// Every change invalidates pointers to slots. Errors of reading are in EffectiveLog::status(). One owner.
class LoggedKeys {
 public:
  struct Slot {
    std::uint64_t key_position : 48 = 0;
    /// A hash of the key. It saves reading the other keys of the leaf.
    std::uint64_t tag : 16 = 0;
    std::uint64_t value_position = 0;
    std::uint64_t lease = 0;
    std::uint32_t key_size = 0;
    std::uint32_t value_size = 0;
    // The caller replays fewer than 2^32 entries.
    std::uint32_t created = 0;
    std::uint32_t modified = 0;
    std::uint32_t version = 0;
  };

  explicit LoggedKeys(EffectiveLog& log) : log_(log) { leaves_[""]; }

  Slot* find(base::BytesView key);
  /// Adds a key that is not in the table. `key` is a part of a loaded entry.
  Slot& add(base::BytesView key);
  /// Visits the keys of a range in order, until `visit` returns false. `end` has the same meaning as in requests.
  void each(base::BytesView key, base::BytesView end, const std::function<bool(const Slot&)>& visit);
  void erase(base::BytesView key, base::BytesView end);

 private:
  using Leaf = std::vector<Slot>;
  using Leaves = std::map<std::string, Leaf, std::less<>>;

  Leaves::iterator leaf_of(base::BytesView key) { return std::prev(leaves_.upper_bound(key)); }
  base::BytesView key_of(const Slot& slot) { return log_.bytes_at(slot.key_position, slot.key_size); }
  Leaf::iterator lower_bound(Leaf& leaf, base::BytesView key);
  void split(Leaf& leaf);
  /// Calls `visit` with the part of each leaf that is in the range, until it returns false.
  template <typename Visit>
  void each_part(base::BytesView key, base::BytesView end, const Visit& visit);

  EffectiveLog& log_;
  /// Each leaf has the keys from its name up to the name of the next leaf.
  Leaves leaves_;
};

}  // namespace etcdpp::inspect::log
