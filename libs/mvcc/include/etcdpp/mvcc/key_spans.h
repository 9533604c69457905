#pragma once

#include <cstddef>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/mvcc/key_range.h>

namespace etcdpp::mvcc {

/// The parts of the key space that a revision has changed: one span, from the first key to the last, for each
/// operation.
///
/// The event log keeps them for large revisions, even when it has no room for the events. A watch hub sees from them
/// which watchers the revision cannot concern. Threads: one writer; after sort(), any number of readers.
class KeySpans {
 public:
  /// Begins a span with its first key.
  void add(base::BytesView key);
  /// Extends the newest span to a greater key.
  void extend(base::BytesView key);
  void clear();
  /// Call it after the last key, and before overlaps(). If the spans take more than `max_bytes`, as those of a lease
  /// with a million keys do, the closest neighbours are joined until they take about that much.
  void sort(std::size_t max_bytes = 8 << 20);

  /// Whether a span has a key in common with `range`. O(log spans).
  bool overlaps(const KeyRange& range) const;
  std::size_t memory_bytes() const { return keys_.size() + spans_.size() * sizeof(Span); }

 private:
  struct Key {
    std::size_t offset, size;
  };
  struct Span {
    Key first, last;
  };
  void join_closest(std::size_t kept_gaps);
  Key store(base::BytesView key);
  base::BytesView view(Key key) const { return {keys_.data() + key.offset, key.size}; }

  base::Bytes keys_;
  std::vector<Span> spans_;
};

}  // namespace etcdpp::mvcc
