#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/backend/bucket.h>
#include <etcdpp/base/bytes.h>

namespace etcdpp::backend {

/// A row of bucket `key`: a revision and its value. Both point into a buffer or a transaction.
struct Row {
  base::BytesView key;
  base::BytesView value;
};

/// The changes of some consecutive log entries, which will become one transaction of the database. etcd calls this
/// bucketBuffer.
///
/// Apply fills the active buffer with three things: rows of bucket `key`, in ascending order; operations on the nine
/// small buckets, where the last operation on a key wins; and the index, the term and the conf state of the entries.
/// The buffer is frozen only between two entries.
///
/// Threads: only apply writes. Rows never move, so other threads may read the first n rows while the buffer is being
/// filled, if the writer has published n with release ordering. The View contains this n. The other contents are read
/// only by the commit loop, after the buffer is frozen.
/// Ownership: the rows that are returned point into the buffer, and live as long as it does.
class WriteBuffer {
 public:
  /// `state_sum` is the value of state_sum() after the entries that precede this buffer.
  explicit WriteBuffer(std::uint64_t state_sum = 0);
  WriteBuffer(const WriteBuffer&) = delete;
  WriteBuffer& operator=(const WriteBuffer&) = delete;
  ~WriteBuffer();

  /// Appends a row of bucket `key`. `key` has 1 to 255 bytes, and is greater than all keys that were appended before,
  /// in this buffer or an earlier one. Both arguments are copied. The checksum is computed here if the row is stored in
  /// one piece (row_parts.h).
  void append_row(base::BytesView key, base::BytesView value);

  /// Appends a row in two steps, so that its value can be encoded in place. begin_row() returns room for `value_size`
  /// bytes; fill it before end_row(). The row exists from end_row() on.
  char* begin_row(base::BytesView key, std::size_t value_size);
  void end_row();

  /// Changes rows in the small buckets, that is, in all but `key`. The functions below set consistent_index, term and
  /// confState in `meta`. The rows of `meta` and `lease` do not count in the state sum, because members may write them at
  /// different times.
  void put(Bucket bucket, base::BytesView key, base::BytesView value);
  void erase(Bucket bucket, base::BytesView key);

  /// Sets the last log entry whose changes this buffer contains. Apply calls it for every entry, with or without rows,
  /// so that the changes of an entry and its index are committed together. The index is never 0 and never decreases. A
  /// term of 0 keeps the stored one.
  void set_applied(std::uint64_t index, std::uint64_t term);
  /// Sets the raft configuration after that entry, as etcd's JSON.
  void set_conf_state(base::BytesView json);

  /// Adds a change that is not stored as a row to the state sum.
  void add_to_sum(std::uint64_t fact);
  /// The sum of the hashes of all changes by log entries up to now, modulo 2^64. When two members apply the same
  /// entries, their sums must grow by the same amount; if not, their data differ. The deletions of a compaction do not
  /// change the sum.
  std::uint64_t state_sum() const { return state_sum_; }

  /// The number of rows. A reader in another thread uses the number in its View instead.
  std::size_t rows() const { return rows_; }
  Row row(std::size_t at) const;
  /// The value of the row with this key among the first `rows` rows.
  std::optional<base::BytesView> find(base::BytesView key, std::size_t rows) const;
  /// The position of the first row with key ≥ `key` among the first `rows` rows, or `rows` if there is none.
  std::size_t lower_bound(base::BytesView key, std::size_t rows) const;

  /// The number of rows and of operations on small buckets, which Options::batch_limit limits, and their size.
  std::size_t records() const { return rows_ + small_operations_; }
  std::size_t bytes() const { return bytes_; }
  /// Whether there is nothing to commit, not even an index.
  bool empty() const { return records() == 0 && applied_index_ == 0 && !conf_state_; }

  /// The sum of key + value + 16 over all rows and puts. The commit of this buffer increases Sizes::live by at most this much.
  std::uint64_t live_bytes() const { return live_bytes_; }
  std::uint64_t applied_index() const { return applied_index_; }
  std::uint64_t applied_term() const { return applied_term_; }
  const std::optional<base::Bytes>& conf_state() const { return conf_state_; }

  /// The last operation on each key of the small buckets, in the order of bucket and key. No value means that the row
  /// is deleted.
  struct SmallKey {
    Bucket bucket;
    base::Bytes key;
    auto operator<=>(const SmallKey&) const = default;
  };
  using SmallOperations = std::map<SmallKey, std::optional<base::Bytes>>;
  const SmallOperations& small_operations() const { return small_; }

 private:
  struct RowPlace {
    const char* data;  // key, value and room for the checksum, one after the other
    std::uint32_t key_size;
    std::uint32_t value_size;
  };

  char* allocate(std::size_t size);
  void sum_small(Bucket bucket, base::BytesView key, base::BytesView value);
  const RowPlace& place(std::size_t at) const;

  // The places of the rows are stored in segments of 256, 512, 1024… rows. Each segment is allocated once, so a place
  // never moves.
  static constexpr std::size_t kFirstSegmentBits = 8;
  static constexpr std::size_t kSegments = 32;
  std::array<std::unique_ptr<RowPlace[]>, kSegments> segments_;
  std::size_t rows_ = 0;
  RowPlace open_row_{};

  std::vector<std::unique_ptr<char[]>> chunks_;
  char* chunk_at_ = nullptr;
  std::size_t chunk_left_ = 0;

  SmallOperations small_;
  std::size_t small_operations_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t live_bytes_ = 0;
  std::uint64_t state_sum_;
  std::uint64_t applied_index_ = 0;
  std::uint64_t applied_term_ = 0;
  std::optional<base::Bytes> conf_state_;
};

}  // namespace etcdpp::backend
