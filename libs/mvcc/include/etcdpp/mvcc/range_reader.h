#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <etcdpp/backend/database.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/errc.h>
#include <etcdpp/mvcc/key_range.h>
#include <etcdpp/mvcc/row_prefetch.h>
#include <etcdpp/mvcc/tree_index.h>
#include <etcdpp/mvcc/view.h>

namespace etcdpp::mvcc {

/// What to read of a range.
struct RangeOptions {
  std::int64_t revision = 0;  ///< ≤ 0 means the current one.
  std::int64_t limit = 0;     ///< The number of rows to return; ≤ 0 means all. Keys beyond it are still counted.
  bool keys_only = false;     ///< Reads only the index; the rows have no bytes.
  bool count_only = false;    ///< Returns no rows.
  bool counted = true;        ///< If false, range() does not count the keys beyond the limit.
};

/// One key of an answer.
struct RangeRow {
  KeyState state;
  base::BytesView key_value;  ///< The encoded mvccpb.KeyValue. Empty with keys_only.
};

/// One of several keys that are read together.
struct KeyRead {
  base::BytesView key;
  std::int64_t revision = 0;  ///< As in RangeOptions.
  /// The result: the encoded mvccpb.KeyValue, or nothing if the key did not exist at that revision. The error
  /// std::errc::message_size means that the row is larger than 64 KB and was not read: read it alone.
  base::Result<std::optional<base::BytesView>> key_value = std::optional<base::BytesView>();
};

struct RangeAnswer {
  /// The revision of the View, for the header of the response. It does not depend on the revision that is read.
  std::int64_t current_revision = 0;
  std::int64_t revision = 0;  ///< The revision that was read.
  std::int64_t count = 0;     ///< The number of keys in the range at that revision, whatever the limit.
  bool more = false;          ///< Whether there are more keys than the limit.
};

/// A View and a database transaction that began after the View was taken. Together they contain every row. A
/// RangeReader lives for one slice of reading.
///
/// A small Range opens a reader, answers, and releases the reader. Small Ranges that arrive together share one reader.
/// Large answers use a RangeCursor, with one RangeReader for each slice.
///
/// Threads: one. Ownership: the returned keys and rows are valid as long as the reader is. Within a WriteTxn, the
/// reader is valid until the next change.
/// Errors: kCompacted and kFutureRevision; kReplaced for slices of a longer read. kRowMissing, and kCorrupt of the
/// backend, stop the member.
class RangeReader {
 public:
  /// Takes the View first, then the database transaction, and then checks the compact revision once more. If a
  /// compaction has overtaken the View meanwhile, or the store was replaced, it takes a newer one.
  static base::Result<RangeReader> open(const Views& views);

  const View& view() const { return *view_; }
  /// Requests for revisions below this one are refused. It may be newer than the compact revision of the View.
  std::int64_t compact_revision() const { return compact_revision_; }
  /// Whether this reads the store to which `pin` belongs. A long read calls it for each slice. The error is kReplaced:
  /// the revision is no longer protected, and the parts of the answer could contradict each other.
  base::Result<> check(const Pin& pin) const {
    if (pin.store() == view_->store) return {};
    return base::Error(Errc::kReplaced);
  }

  /// The revision at which a request for `requested` is answered, or the reason why it is refused.
  base::Result<std::int64_t> resolve(std::int64_t requested) const;

  /// Appends the rows of `range` to `rows`, in the order of the keys.
  base::Result<RangeAnswer> range(const KeyRange& range, const RangeOptions& options,
                                  std::vector<RangeRow>& rows) const;

  /// The encoded KeyValue of one key at revision `at`, or nothing if it did not exist then.
  base::Result<std::optional<base::BytesView>> get(base::BytesView key, std::int64_t at) const;
  /// The limit for the total size of the rows that one get() of several keys returns. Large rows are copied, and the
  /// copies are kept until the reader is destroyed.
  static constexpr std::size_t kBytesSideBySide = 1u << 20;
  /// Reads several keys together, which is faster than one after the other, because their cache misses overlap. It
  /// reads the first kKeysSideBySide keys, or fewer if their rows would exceed kBytesSideBySide, but at least one.
  /// Returns how many it has read.
  std::size_t get(std::span<KeyRead> reads) const;
  /// The bytes of the row whose revision was found in the index. The search is faster if their size is known.
  base::Result<base::BytesView> row(Revision revision, std::size_t expected_size = 0) const;
  /// The database transaction, for iterating over rows instead of keys.
  const backend::ReadTransaction& transaction() const { return transaction_; }

 private:
  friend class Store;
  friend class RangeCursor;
  base::Error lost(Revision revision) const;
  RangeReader(ViewRef held, backend::ReadTransaction transaction, std::int64_t compact_revision)
      : held_(std::move(held)),
        view_(&*held_),
        transaction_(std::move(transaction)),
        compact_revision_(compact_revision) {}
  RangeReader(std::unique_ptr<const View> unpublished, backend::ReadTransaction transaction)
      : unpublished_(std::move(unpublished)),
        view_(unpublished_.get()),
        transaction_(std::move(transaction)),
        compact_revision_(view_->compact_revision) {}

  ViewRef held_;
  std::unique_ptr<const View> unpublished_;  // apply's own reads
  const View* view_;                         // one of the two
  backend::ReadTransaction transaction_;
  std::int64_t compact_revision_;
};

/// Reads a large answer in slices, as fast as the client takes it. Its revision is pinned, and its size is known before
/// its first row.
///
/// Order: start() with a new RangeReader, then measure() until it returns true, and then next() with one RangeReader
/// per slice until done(). You can omit measure() if you do not need total_bytes(), and if few keys have changed since
/// the revision. Between slices, only the pin is held, and the cursor may be moved. Threads: one at a time. Errors: as
/// for RangeReader. With Hold::kPin, no compaction removes the revision after start(). If the store is replaced, the
/// next slice fails with kReplaced. With Hold::kOwners, the owner must check its own pin for each slice.
class RangeCursor {
 public:
  /// kPin: the cursor pins its revision. kNone: there is no pin; if a compaction passes the revision, the next slice
  /// fails with kCompacted. kOwners: the owner of the cursor holds a pin that protects the revision.
  enum class Hold { kPin, kNone, kOwners };
  RangeCursor(const KeyRange& range, const RangeOptions& options, Hold hold);

  /// Determines the revision, and begins to count. This may replace the View of `reader` by a newer one.
  base::Result<RangeAnswer> start(const Views& views, RangeReader& reader);
  /// Call this instead of start(), with Hold::kOwners. It reads the state before the change `before`, which may be in
  /// the middle of a transaction.
  void start_before(Revision before, const RangeReader& reader);
  /// Like start_before(), but for an answer that is already measured and has `rows` rows. Continue with next().
  void start_again(Revision before, std::int64_t rows);
  /// Counts the keys and adds the sizes of their rows, for about `budget` keys at a time. Returns true when answer() and
  /// total_bytes() are known. For an unlimited answer with values at the current revision, the first call returns true.
  base::Result<bool> measure(const RangeReader& reader, std::size_t budget);
  /// The sum of framed_size(row) over the answer.
  std::int64_t total_bytes() const { return total_.framed_bytes; }

  /// Appends the next rows. It stops when it has reached `max_rows` or `max_bytes`; the last row may exceed `max_bytes`.
  base::Result<> next(const RangeReader& reader, std::size_t max_rows, std::size_t max_bytes,
                      std::vector<RangeRow>& rows);
  /// From now on, next() also stops at a row that must come from the disk, and does not wait for it (RowPrefetch).
  void prefetch_rows() {
    if (!prefetch_ && !options_.keys_only && !single_) prefetch_.emplace();
  }
  /// Whether the last next() has stopped at such a row.
  bool waits_for_disk() const { return prefetch_ && prefetch_->waits(); }
  bool done() const { return left_ == 0; }
  std::int64_t rows_left() const { return left_; }
  const RangeAnswer& answer() const { return answer_; }
  /// Returns another pin of the revision, for a caller that continues the read. Call it only with kPin, and before done().
  Pin pin_again() const { return pin_.again(); }

 private:
  /// What is still unknown: the number of keys, the size of all rows, or the size of each row of the answer.
  enum class Unknown : unsigned char { kCount, kSize, kRows };

  void begin(const RangeReader& reader);
  bool count(const RangeReader& reader, std::size_t budget);
  void set_count(std::int64_t keys);
  base::Result<> check(const RangeReader& reader) const;
  base::Error missing(std::int64_t keys) const;
  KeyRange range() const;
  KeyRange rest(const base::Bytes& from) const;

  base::Bytes begin_;
  base::Bytes end_;
  bool single_;
  bool has_end_;
  RangeOptions options_;
  Hold hold_;
  Pin pin_;
  std::uint64_t store_ = 0;  // not set with kOwners
  Revision before_;
  RangeAnswer answer_;
  std::int64_t left_ = 0;
  base::Bytes next_key_;
  base::Bytes measured_key_;
  Unknown unknown_ = Unknown::kCount;
  std::int64_t to_measure_ = 0;
  RangeSize total_;
  std::optional<RowPrefetch> prefetch_;
};

}  // namespace etcdpp::mvcc
