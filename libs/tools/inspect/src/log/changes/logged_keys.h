#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "log/walk/effective_log.h"

namespace etcdpp::inspect::log {

/// An ordered table of keys that takes 48 bytes for each, because keys and values stay in the log. PartialStore uses it
/// for a log that begins with the cluster's first entry.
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
  /// Finds or adds a key, and gives it a lease or none. `key` is a part of a loaded entry.
  Slot& put(base::BytesView key, std::uint64_t lease);
  void erase(base::BytesView key);

  /// The first `max` keys of a range, in order. `end` has the same meaning as in requests.
  std::vector<base::Bytes> keys_in(base::BytesView key, base::BytesView end, std::size_t max);
  /// The keys of a lease, in order.
  std::vector<base::Bytes> keys_of(std::uint64_t lease);
  void forget_lease(std::uint64_t lease) { attached_.erase(lease); }

 private:
  using Leaf = std::vector<Slot>;
  using Leaves = std::map<std::string, Leaf, std::less<>>;
  struct Place {
    std::uint64_t position = 0;
    std::size_t size = 0;
    auto operator<=>(const Place&) const = default;
  };

  Leaves::iterator leaf_of(base::BytesView key) { return std::prev(leaves_.upper_bound(key)); }
  base::BytesView key_of(const Slot& slot) { return log_.bytes_at(slot.key_position, slot.key_size); }
  Leaf::iterator lower_bound(Leaf& leaf, base::BytesView key);
  void split(Leaf& leaf);
  Slot& add(base::BytesView key);
  void drop_detached(std::uint64_t lease, std::vector<Place>& places);

  EffectiveLog& log_;
  /// Each leaf has the keys from its name up to the name of the next leaf.
  Leaves leaves_;
  /// The keys that each lease has had. Those that it has lost are dropped when its list is full.
  std::map<std::uint64_t, std::vector<Place>> attached_;
};

}  // namespace etcdpp::inspect::log
