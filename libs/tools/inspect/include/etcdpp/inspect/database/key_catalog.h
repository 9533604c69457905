#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/inspect/database/usage.h>
#include <etcdpp/mvcc/revision.h>

namespace etcdpp::inspect::database {

class KeyTable;

/// Every change of every key of a store, without the values, ordered by key and by revision. A command reads the whole
/// history for one question; the catalog is for a program that has many questions (`etcdppctl ui`).
///
/// Memory: the keys, 12 bytes for each key, and 24 for each change. A Builder needs twice as much. Threads: a catalog
/// never changes, so any thread may read it.
class KeyCatalog {
 public:
  struct Change {
    std::int64_t main = 0;
    std::uint32_t sub = 0;
    /// The size of the row, with its row key.
    std::uint32_t bytes : 31 = 0;
    std::uint32_t deleted : 1 = 0;
  };

  /// It borrows from the catalog.
  struct Key {
    base::BytesView name;
    /// The oldest comes first. There is at least one.
    std::span<const Change> changes;

    /// The last change up to a revision, or null.
    const Change* at(std::int64_t revision) const;
    Usage usage() const;
  };

  /// A change by its place: `key(key).changes[change]`.
  struct Event {
    std::uint32_t key = 0;
    std::uint32_t change = 0;
  };

  class Builder {
   public:
    Builder();
    ~Builder();
    /// The changes may come in any order.
    void add(base::BytesView key, const mvcc::RowKey& at, std::size_t row_bytes);
    /// Call this once. `compacted` is the revision of the last compaction, or 0.
    KeyCatalog finish(std::int64_t revision, std::int64_t compacted);

   private:
    struct Added {
      Change change;
      std::uint32_t key = 0;
    };
    std::unique_ptr<KeyTable> table_;
    std::deque<Added> added_;
  };

  std::int64_t revision() const { return revision_; }
  std::int64_t compacted() const { return compacted_; }
  /// The revision itself, or the newest one for 0. Errors: mvcc::Errc::kCompacted and kFutureRevision.
  base::Result<std::int64_t> resolve(std::int64_t revision) const;

  /// The number of keys, with the deleted ones.
  std::size_t size() const { return name_ends_.size() - 1; }
  /// The keys are in the order of their bytes.
  Key key(std::size_t position) const;
  /// The first position of the keys with a prefix, and the position after them.
  std::pair<std::size_t, std::size_t> with_prefix(base::BytesView prefix) const;
  /// All changes, in the order of their revisions.
  std::span<const Event> events() const { return events_; }

 private:
  std::int64_t revision_ = 1;
  std::int64_t compacted_ = 0;
  base::Bytes names_;
  std::vector<Change> changes_;
  /// Key i reaches from element i to element i + 1 of these.
  std::vector<std::uint64_t> name_ends_{0};
  std::vector<std::uint32_t> change_ends_{0};
  std::vector<Event> events_;
};

}  // namespace etcdpp::inspect::database
