#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/result.h>
#include <etcdpp/mvcc/pins.h>
#include <etcdpp/mvcc/range_reader.h>
#include <etcdpp/query/range_selector.h>

#include <etcdserverpb/rpc.pb.h>

namespace etcdpp::server {

/// The answer to one operation of a transaction: the facts that apply has noted, and perhaps rows that must still be
/// read.
struct AnswerPart {
  enum class Kind : std::uint8_t { kNone, kRange, kPut, kDeleteRange, kTxn };
  Kind kind = Kind::kNone;
  bool succeeded = false;  ///< for a transaction: which branch was executed
  /// The request for the rows, according to `kind`: a RangeRequest, or a DeleteRangeRequest or PutRequest with prev_kv.
  /// Null if there are no rows.
  const google::protobuf::MessageLite* request = nullptr;
  mvcc::Revision before{};    ///< The rows are those before this change.
  std::int64_t revision = 0;  ///< the revision for the header
  std::int64_t deleted = 0;
  std::uint32_t end = 0;  ///< The index of the part after this one and all parts within it.
};

/// Operations that were executed, and whose rows are read later. This is possible because a pin keeps the rows of old
/// revisions. The first part is the whole answer, and the parts within it follow.
struct UnreadAnswer {
  std::shared_ptr<const void> requests;  ///< Owns the requests to which the parts point.
  std::vector<AnswerPart> parts;
  mvcc::Pin pin;
};

/// A Range at `revision`, which `pin` keeps. The header has `header_revision`.
UnreadAnswer unread_range(const etcdserverpb::RangeRequest& request, std::int64_t revision, std::int64_t header_revision, mvcc::Pin pin);

/// The response to a Range, DeleteRange or Txn of any length, made in slices. First the length is computed, because
/// gRPC needs it before the first byte. Then the bytes are appended while the client takes them. The whole message is
/// never in memory.
///
/// Memory: about 100 bytes per part, at most kMostKept bytes of rows that were read for the length, and one list of
/// rows that are sorted or filtered. The owner provides the memory for that list (list_memory()).
///
/// Order: measure() until kAll, length(), and then append() until done(). If append() cannot continue, wants_list() is
/// true; then call choose() until it returns true. Threads: one at a time.
class LongAnswer {
 public:
  explicit LongAnswer(UnreadAnswer unread);

  enum class Measured {
    kSome,         ///< call it again
    kWantsMemory,  ///< call it again when list_memory() bytes are available, after allow_list()
    kAll,
  };
  /// Looks at about `budget` keys.
  base::Result<Measured> measure(const mvcc::RangeReader& reader, std::size_t budget);

  /// The memory for the list that is needed or held, beyond what every answer may have.
  std::size_t list_memory() const;
  void allow_list() { list_allowed_ = true; }
  /// The revision that is protected from compactions until all rows are read.
  std::int64_t pinned_revision() const { return unread_.pin.revision(); }
  /// The revision for the header.
  std::int64_t revision() const { return parts_.front().revision; }
  /// After measure(): the `count` of a Range, the keys that a DeleteRange has deleted, or the operations of a Txn.
  std::int64_t item_count() const;

  /// The size of the response message. `header` is its first field in encoded form.
  std::uint64_t length(std::string header);

  /// Appends the next bytes, about kBytesAtOnce. It appends nothing while a list is needed, or while it
  /// waits_for_disk().
  base::Result<> append(const mvcc::RangeReader& reader, std::string& out);
  bool done() const { return sent_ == parts_.size(); }
  /// From now on, append() does not wait for the disk.
  void prefetch_rows() { prefetches_ = true; }
  /// Whether the last append() has stopped at a row that is being read from the disk (mvcc::RowPrefetch).
  bool waits_for_disk() const { return (cursor_ && cursor_->waits_for_disk()) || (selector_ && selector_->waits_for_disk()); }
  /// Whether append() needs choose() to finish first.
  bool wants_list() const { return wants_list_; }
  /// Whether there is work for choose(). This may be so before the answer begins, because measure() leaves an unsorted
  /// list.
  bool list_pending() const { return wants_list_ || (selector_ && !list_in_order_); }
  /// Chooses rows for append(), about `budget` keys at a time. Returns true when append() can continue.
  base::Result<bool> choose(const mvcc::RangeReader& reader, std::size_t budget);
  /// Drops the list except for its next rows. The others are chosen again when the client comes to them.
  void trim_list();
  /// The number of rows in the list that the client does not have yet.
  std::size_t listed_rows() const { return selector_ ? selector_->rows() : 0; }

  static constexpr std::size_t kBytesAtOnce = 64 * 1024;

 private:
  using Kind = AnswerPart::Kind;
  struct Measures {
    std::int64_t count = 0;
    std::uint64_t row_bytes = 0;
    std::int64_t rows = 0;  // only for rows that are read in the order of their keys
    std::uint64_t size = 0;
    std::size_t kept_at = 0;
    bool more = false;
    bool kept = false;
  };

  void open(std::size_t part);
  void close();
  void drop_list();
  base::Result<Measured> measure_part(const mvcc::RangeReader& reader, std::size_t budget, Measures& measures);
  base::Result<> keep_rows(const mvcc::RangeReader& reader, Measures& measures);
  std::uint64_t size_around_rows(std::size_t part) const;
  void append_head(std::size_t part, std::string& out) const;
  /// Returns false while there are more.
  base::Result<bool> append_rows(const mvcc::RangeReader& reader, std::string& out);
  base::Result<> append_rows_in_key_order(const mvcc::RangeReader& reader, std::size_t most, Kind kind, std::string& out);

  UnreadAnswer unread_;
  const std::vector<AnswerPart>& parts_;
  std::vector<Measures> measures_;
  std::string header_;
  std::string kept_;  // the rows of parts with few rows

  // The part that is being measured, and later the part that is being sent.
  std::size_t measured_ = 0;
  std::size_t sent_ = 0;
  bool head_sent_ = false;
  std::size_t rows_sent_ = 0;  // the rows from a list
  etcdserverpb::RangeRequest request_;
  std::optional<mvcc::RangeCursor> cursor_;
  std::optional<RangeSelector> selector_;
  std::size_t list_memory_ = 0;
  bool list_allowed_ = false;
  bool list_in_order_ = false;
  bool wants_list_ = false;
  bool prefetches_ = false;
};

}  // namespace etcdpp::server
