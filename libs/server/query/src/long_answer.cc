#include <etcdpp/query/long_answer.h>

#include <algorithm>
#include <limits>
#include <utility>

#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/query/range_selection.h>

namespace etcdpp::server {

namespace {

using Kind = AnswerPart::Kind;

constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
/// The largest size of rows that are kept after measuring, for one part and for all parts.
constexpr std::size_t kFewBytes = 8 * 1024;
constexpr std::size_t kMostKept = 256 * 1024;
/// The memory that every answer may use for a list without asking.
constexpr std::size_t kOwnMemory = 128 * 1024;
/// The cost of looking at a part, as a number of keys.
constexpr std::size_t kKeysPerPart = 20;

constexpr char kResponses = '\x1a';  // TxnResponse.responses
constexpr char kPreviousRows = '\x1a';  // DeleteRangeResponse.prev_kvs

/// The field of ResponseOp for a part.
char member_tag(Kind kind) {
  switch (kind) {
    case Kind::kRange: return '\x0a';
    case Kind::kPut: return '\x12';
    case Kind::kDeleteRange: return '\x1a';
    case Kind::kTxn: return '\x22';
    case Kind::kNone: break;
  }
  return 0;
}

std::uint64_t number_size(std::int64_t value) { return value == 0 ? 0 : 1 + mvcc::varint_size(static_cast<std::uint64_t>(value)); }

void append_number(char tag, std::int64_t value, std::string& out) {
  if (value == 0) return;
  out += tag;
  proto::append_varint(static_cast<std::uint64_t>(value), out);
}

void append_length(char tag, std::uint64_t length, std::string& out) {
  out += tag;
  proto::append_varint(length, out);
}

etcdserverpb::RangeRequest rows_of(const AnswerPart& part) {
  etcdserverpb::RangeRequest request;
  if (part.kind == Kind::kRange) return static_cast<const etcdserverpb::RangeRequest&>(*part.request);
  if (part.kind == Kind::kPut) {
    request.set_key(static_cast<const etcdserverpb::PutRequest&>(*part.request).key());
  } else {
    const auto& deletion = static_cast<const etcdserverpb::DeleteRangeRequest&>(*part.request);
    request.set_key(deletion.key());
    request.set_range_end(deletion.range_end());
  }
  return request;
}

}  // namespace

UnreadAnswer unread_range(const etcdserverpb::RangeRequest& request, std::int64_t revision, std::int64_t header_revision, mvcc::Pin pin) {
  const auto kept = std::make_shared<const etcdserverpb::RangeRequest>(request);
  UnreadAnswer unread{.requests = kept, .parts = {}, .pin = std::move(pin)};
  unread.parts.push_back({.kind = Kind::kRange, .request = kept.get(), .before = mvcc::behind(revision), .revision = header_revision});
  return unread;
}

LongAnswer::LongAnswer(UnreadAnswer unread) : unread_(std::move(unread)), parts_(unread_.parts), measures_(parts_.size()) {}

void LongAnswer::open(std::size_t part) {
  request_ = rows_of(parts_[part]);
  mvcc::RangeOptions options = range_options(request_);
  if (RangeSelector::needed(request_)) options.count_only = true;
  cursor_.emplace(mvcc::KeyRange::of(request_.key(), request_.range_end()), options, mvcc::RangeCursor::Hold::kOwners);
}

void LongAnswer::close() {
  cursor_.reset();
  drop_list();
}

void LongAnswer::drop_list() {
  selector_.reset();
  list_memory_ = 0;
  list_allowed_ = list_in_order_ = false;
}

void LongAnswer::trim_list() {
  if (!list_in_order_) return;
  selector_->trim(kOwnMemory / RangeSelector::kBytesPerArrangedKey);
  list_memory_ = selector_->rows() * RangeSelector::kBytesPerArrangedKey;
}

std::size_t LongAnswer::list_memory() const { return list_memory_ > kOwnMemory ? list_memory_ : 0; }

base::Result<LongAnswer::Measured> LongAnswer::measure(const mvcc::RangeReader& reader, std::size_t budget) {
  ETCDPP_TRY(reader.check(unread_.pin));
  for (; measured_ < parts_.size(); ++measured_) {
    if (budget == 0) return Measured::kSome;
    if (parts_[measured_].request) {
      ETCDPP_ASSIGN(const Measured measured, measure_part(reader, budget, measures_[measured_]));
      if (measured != Measured::kAll) return measured;
    }
    budget -= std::min(budget, kKeysPerPart);
  }
  return Measured::kAll;
}

base::Result<LongAnswer::Measured> LongAnswer::measure_part(const mvcc::RangeReader& reader, std::size_t budget, Measures& measures) {
  const AnswerPart& part = parts_[measured_];
  if (!cursor_) {
    open(measured_);
    cursor_->start_before(part.before, reader);
  }
  ETCDPP_ASSIGN(const bool counted, cursor_->measure(reader, budget));
  if (!counted) return Measured::kSome;
  measures.count = cursor_->answer().count;
  measures.rows = cursor_->rows_left();
  measures.more = cursor_->answer().more;
  measures.row_bytes = static_cast<std::uint64_t>(cursor_->total_bytes());
  if (RangeSelector::needed(request_)) {
    if (!selector_) {
      list_memory_ = RangeSelector::memory_for(request_, measures.count);
      if (list_memory() != 0 && !list_allowed_) return Measured::kWantsMemory;
      selector_.emplace(request_, part.before);
    }
    ETCDPP_ASSIGN(const bool walked, selector_->walk(reader, budget));
    if (!walked) return Measured::kSome;
    measures.more = selector_->more();
    measures.row_bytes = static_cast<std::uint64_t>(selector_->total_bytes());
  }
  if (measures.row_bytes <= kFewBytes && kept_.size() + measures.row_bytes <= kMostKept) {
    ETCDPP_TRY(keep_rows(reader, measures));
  } else if (selector_ && parts_.size() == 1) {
    return Measured::kAll;  // with its list, because nothing else will need the memory
  }
  close();
  return Measured::kAll;
}

base::Result<> LongAnswer::keep_rows(const mvcc::RangeReader& reader, Measures& measures) {
  measures.kept = true;
  measures.kept_at = kept_.size();
  if (!selector_) return append_rows_in_key_order(reader, kAll, parts_[measured_].kind, kept_);
  ETCDPP_TRY(selector_->choose_all(reader));
  while (!selector_->done()) ETCDPP_TRY(selector_->append_next(reader, kept_));
  return {};
}

base::Result<> LongAnswer::append_rows_in_key_order(const mvcc::RangeReader& reader, std::size_t most, Kind kind, std::string& out) {
  std::vector<mvcc::RangeRow> rows;
  ETCDPP_TRY(cursor_->next(reader, most, kBytesAtOnce, rows));
  for (const mvcc::RangeRow& row : rows) {
    const std::size_t at = out.size();
    append_row(row, out);
    if (kind == Kind::kDeleteRange) out[at] = kPreviousRows;
  }
  return {};
}

// The headers of parts have only a revision. A transaction within another one has an empty header.
std::uint64_t LongAnswer::size_around_rows(std::size_t at) const {
  const AnswerPart& part = parts_[at];
  std::uint64_t size = at == 0 ? header_.size() : part.kind == Kind::kTxn ? 2 : 2 + number_size(part.revision);
  if (part.kind == Kind::kTxn && part.succeeded) size += 2;
  if (part.kind == Kind::kDeleteRange) size += number_size(part.deleted);
  if (part.kind == Kind::kRange) size += (measures_[at].more ? 2 : 0) + number_size(measures_[at].count);
  return size;
}

std::uint64_t LongAnswer::length(std::string header) {
  header_ = std::move(header);
  for (std::size_t at = parts_.size(); at-- > 0;) {
    std::uint64_t size = size_around_rows(at) + measures_[at].row_bytes;
    for (std::size_t within = at + 1; within < parts_[at].end; within = std::max<std::size_t>(within + 1, parts_[within].end)) {
      const std::uint64_t member = parts_[within].kind == Kind::kNone ? 0 : mvcc::framed_size(measures_[within].size);
      size += mvcc::framed_size(member);
    }
    measures_[at].size = size;
  }
  return measures_.front().size;
}

std::int64_t LongAnswer::item_count() const {
  const AnswerPart& whole = parts_.front();
  if (whole.kind == Kind::kRange) return measures_.front().count;
  if (whole.kind != Kind::kTxn) return whole.deleted;
  std::int64_t operations = 0;
  for (std::size_t at = 1; at < whole.end; at = std::max<std::size_t>(at + 1, parts_[at].end)) ++operations;
  return operations;
}

void LongAnswer::append_head(std::size_t at, std::string& out) const {
  const AnswerPart& part = parts_[at];
  if (at == 0) {
    out += header_;
  } else {
    const std::uint64_t size = measures_[at].size;
    append_length(kResponses, part.kind == Kind::kNone ? 0 : mvcc::framed_size(size), out);
    if (part.kind == Kind::kNone) return;
    append_length(member_tag(part.kind), size, out);
    const std::int64_t revision = part.kind == Kind::kTxn ? 0 : part.revision;
    append_length('\x0a', number_size(revision), out);
    append_number('\x18', revision, out);
  }
  if (part.kind == Kind::kTxn) append_number('\x10', part.succeeded ? 1 : 0, out);
  if (part.kind == Kind::kDeleteRange) append_number('\x10', part.deleted, out);
}

base::Result<> LongAnswer::append(const mvcc::RangeReader& reader, std::string& out) {
  ETCDPP_TRY(reader.check(unread_.pin));
  while (sent_ < parts_.size() && out.size() < kBytesAtOnce) {
    const Measures& measures = measures_[sent_];
    if (!std::exchange(head_sent_, true)) append_head(sent_, out);
    if (measures.kept) {
      out.append(kept_, measures.kept_at, measures.row_bytes);
    } else if (parts_[sent_].request) {
      ETCDPP_ASSIGN(const bool all, append_rows(reader, out));
      if (wants_list_ || waits_for_disk()) return {};
      if (!all) continue;
    }
    if (parts_[sent_].kind == Kind::kRange) append_range_end(measures.more, measures.count, out);
    close();
    ++sent_;
    head_sent_ = false;
    rows_sent_ = 0;
  }
  if (done()) unread_.pin.release();
  return {};
}

base::Result<bool> LongAnswer::append_rows(const mvcc::RangeReader& reader, std::string& out) {
  constexpr std::size_t kRowsAtOnce = 256;
  if (!cursor_) {
    open(sent_);
    cursor_->start_again(parts_[sent_].before, measures_[sent_].rows);
    if (prefetches_) cursor_->prefetch_rows();
  }
  if (!RangeSelector::needed(request_)) {
    ETCDPP_TRY(append_rows_in_key_order(reader, kRowsAtOnce, parts_[sent_].kind, out));
    return cursor_->done();
  }
  if (!list_in_order_) {
    if (!selector_) list_memory_ = RangeSelector::memory_for(request_, measures_[sent_].count);
    wants_list_ = true;
    return false;
  }
  for (std::size_t n = 0; n < kRowsAtOnce && out.size() < kBytesAtOnce && !selector_->done(); ++n, ++rows_sent_) {
    ETCDPP_TRY(prefetches_ ? selector_->append_next_if_cached(reader, out) : selector_->append_next(reader, out));
    if (selector_->waits_for_disk()) break;
  }
  list_memory_ = selector_->rows() * RangeSelector::kBytesPerArrangedKey;
  if (!selector_->done()) return false;
  if (!selector_->trimmed()) return true;
  drop_list();
  return false;
}

base::Result<bool> LongAnswer::choose(const mvcc::RangeReader& reader, std::size_t budget) {
  ETCDPP_TRY(reader.check(unread_.pin));
  if (!selector_) selector_.emplace(request_, parts_[sent_].before);
  ETCDPP_ASSIGN(const bool walked, selector_->walk(reader, budget));
  if (!walked) return false;
  ETCDPP_ASSIGN(list_in_order_, selector_->arrange(reader, budget));
  if (!list_in_order_) return false;
  selector_->skip(rows_sent_);
  list_memory_ = selector_->rows() * RangeSelector::kBytesPerArrangedKey;
  wants_list_ = false;
  return true;
}

}  // namespace etcdpp::server
