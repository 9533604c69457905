#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <optional>

#include <etcdpp/backend/database.h>
#include <etcdpp/backend/write_buffer.h>

namespace etcdpp::backend {

/// The number of frozen buffers that may wait for their commit. When it is reached, apply waits.
inline constexpr std::size_t kMaxFrozenBuffers = 2;

/// The places where a reader finds the rows of a View: the buffers that may not be committed yet, and the database.
///
/// Each row that existed when the set was taken is in one of its buffers, or in every later read transaction of its
/// database, or in both, because a buffer leaves the set only after its commit has returned. Rows never change, so it
/// does not matter where a reader finds one. Compaction does delete rows; readers notice that by checking the compact
/// revision.
/// Threads: any, once the set is published. It is immutable, and keeps its buffers and its database alive.
struct BufferSet {
  std::shared_ptr<const Database> database;
  /// Oldest first. Unused places are null.
  std::array<std::shared_ptr<const WriteBuffer>, kMaxFrozenBuffers> frozen;
  std::shared_ptr<const WriteBuffer> active;
  std::size_t active_rows = 0;

  /// The value of a row in the buffers. If there is none, ask the database.
  std::optional<base::BytesView> find(base::BytesView row_key) const;
};

/// Iterates over all rows of a View in order: first those in the database, then those in the buffers.
///
/// Threads, ownership and errors are those of RowCursor. The set and the transaction must outlive it, and the
/// transaction must have begun after the set was taken.
class RowScan {
 public:
  RowScan(const BufferSet& set, const ReadTransaction& transaction);

  /// Moves to the first row with key ≥ `first`.
  base::Result<bool> seek(base::BytesView first);
  base::Result<bool> next();
  base::BytesView key() const { return row_.key; }
  base::BytesView value() const { return row_.value; }

 private:
  bool settle_in_buffers();

  struct Part {
    const WriteBuffer* buffer;
    std::size_t rows;
  };

  RowCursor cursor_;
  std::array<Part, kMaxFrozenBuffers + 1> parts_{};
  std::size_t part_count_ = 0;
  base::BytesView first_buffered_;  // empty: no row is buffered
  bool in_database_ = false;
  std::size_t part_ = 0;
  std::size_t at_ = 0;
  Row row_;
};

}  // namespace etcdpp::backend
