#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include <etcdpp/archive/coverage.h>

namespace etcdpp::archive {

/// A summary of the objects in the folder of one timeline. It is all that a member knows about its archive.
struct Listing {
  explicit Listing(const Timeline& listed) : timeline(listed), all(listed) {}
  /// `stored_at` is the object's modification time by the store's clock, in milliseconds since 1970.
  void add(const Item& item, std::optional<std::int64_t> stored_at);
  /// What can be restored from the objects that are encrypted with this key, without any others.
  Coverage coverage_for(KeyId key) const;

  struct Snapshot {
    Item item;
    std::optional<std::int64_t> stored_at;
  };

  Timeline timeline;
  /// What someone who has every key can restore.
  Coverage all;
  std::map<KeyId, Coverage> by_key;
  std::vector<Snapshot> snapshots;
  std::uint64_t objects = 0;
  /// The lowest index at which an object ends.
  std::uint64_t min_index = std::numeric_limits<std::uint64_t>::max();
  /// The latest modification time of any object. The store's clock has reached at least this time.
  std::int64_t store_time = 0;
};

}  // namespace etcdpp::archive
