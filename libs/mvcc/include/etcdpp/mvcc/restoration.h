#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/base/worker.h>
#include <etcdpp/mvcc/revision.h>
#include <etcdpp/mvcc/tree_index.h>

namespace etcdpp::mvcc {

class RestoreBatch;

/// Builds the key index from the rows of a database. Pass each row of bucket `key` to add(), in order, call end(), and
/// then give the object to Store::restore().
///
/// Rows gather in batches, which are sorted by key and merged into the index. With a Worker, this happens in a second
/// thread while the caller reads the next rows. Without one, the caller's thread does it, with the same result.
/// Memory: two batches beside the index; up to 64 MB if the keys are long.
/// Threads: one, and that of the worker.
/// Errors: kBadRow and kBadRowKey, with the row. The restoration is useless after an error.
class Restoration {
 public:
  explicit Restoration(std::unique_ptr<base::Worker> worker = nullptr);
  ~Restoration();

  base::Result<> add(base::BytesView row_key, base::BytesView value);
  /// Call it after the last row. The worker may still be merging the last batch into the index when this returns.
  void end();
  /// Returns the index of all rows. Call it once, after end().
  TreeIndex take_index();

 private:
  friend class Store;
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(base::BytesView key) const { return std::hash<base::BytesView>{}(key); }
  };

  void hand_over();

  TreeIndex index_;
  std::array<std::unique_ptr<RestoreBatch>, 2> batches_;
  unsigned filling_ = 0;
  std::uint64_t rows_ = 0;
  Revision last_{0, -1};
  std::unordered_map<base::Bytes, std::int64_t, KeyHash, std::equal_to<>> leases_;
  std::unique_ptr<base::Worker> worker_;  // last, so that it is destroyed first
};

}  // namespace etcdpp::mvcc
