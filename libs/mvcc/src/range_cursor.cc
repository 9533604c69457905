#include <etcdpp/mvcc/range_reader.h>

#include <algorithm>
#include <array>
#include <limits>
#include <string>

#include <etcdpp/base/assert.h>
#include <etcdpp/mvcc/key_value.h>

namespace etcdpp::mvcc {
namespace {

std::int64_t keys_only_framed_size(const KeyState& state) {
  return static_cast<std::int64_t>(framed_size(encoded_size({.key = state.key,
                                                             .create_revision = state.create_revision,
                                                             .mod_revision = state.modified.main,
                                                             .version = state.version,
                                                             .value = {}})));
}

/// The number of keys that start() looks at. This takes about 0.3 ms.
constexpr std::size_t kFirstSlice = 4'000;

void set_behind(base::Bytes& key, base::BytesView last) {
  key.assign(last);
  key.push_back('\0');
}

/// Gives each row its value. Those in the database are looked up together, so that their cache misses overlap.
base::Result<> read_values(const RangeReader& reader, std::span<RangeRow> rows) {
  std::array<std::optional<RowKeyBytes>, kKeysSideBySide> keys;
  std::array<backend::RowLookup, kKeysSideBySide> lookups;
  std::array<RangeRow*, kKeysSideBySide> row_of;
  for (auto row = rows.begin(); row != rows.end();) {
    std::size_t wanted = 0;
    for (; row != rows.end() && wanted < lookups.size(); ++row) {
      const RowKeyBytes& key = keys[wanted].emplace(row->state.modified, false);
      if (const auto buffered = reader.view().buffers.find(key)) {
        row->key_value = *buffered;
        continue;
      }
      lookups[wanted] = {.row_key = key, .expected_size = row->state.row_bytes, .value = std::nullopt};
      row_of[wanted++] = &*row;
    }
    if (wanted > 0) ETCDPP_TRY(reader.transaction().get_rows(std::span(lookups).first(wanted)));
    for (std::size_t i = 0; i < wanted; ++i) {
      // RangeReader::row() has the error for a row that is missing.
      ETCDPP_ASSIGN(row_of[i]->key_value, lookups[i].value ? *lookups[i].value : reader.row(row_of[i]->state.modified));
    }
  }
  return {};
}

}  // namespace

RangeCursor::RangeCursor(const KeyRange& range, const RangeOptions& options, Hold hold)
    : begin_(range.begin()),
      end_(range.has_end() ? range.end() : base::BytesView{}),
      single_(range.is_single()),
      has_end_(range.has_end()),
      options_(options),
      hold_(hold) {}

base::Result<RangeAnswer> RangeCursor::start(const Views& views, RangeReader& reader) {
  for (;;) {
    answer_.current_revision = reader.view().revision;
    ETCDPP_ASSIGN(answer_.revision, reader.resolve(options_.revision));
    if (hold_ == Hold::kNone) break;
    // The order matters: pin first, then read the compact revision. A compaction publishes its revision before it looks
    // for pins. So either it sees this pin and waits, or the compaction is visible here.
    pin_ = views.pins().pin(answer_.revision, reader.view().store);
    if (views.compact_revision() <= answer_.revision) break;
    pin_.release();
    if (options_.revision > 0) return base::Error(Errc::kCompacted);
    ETCDPP_ASSIGN(reader, RangeReader::open(views));
  }
  before_ = behind(answer_.revision);
  store_ = reader.view().store;
  begin(reader);
  return answer_;
}

void RangeCursor::start_before(Revision before, const RangeReader& reader) {
  before_ = before;
  answer_.current_revision = reader.view().revision;
  answer_.revision = before.sub == 0 ? before.main - 1 : before.main;
  begin(reader);
}

void RangeCursor::start_again(Revision before, std::int64_t rows) {
  before_ = before;
  next_key_ = begin_;
  left_ = rows;
  unknown_ = Unknown::kRows;
}

void RangeCursor::begin(const RangeReader& reader) {
  next_key_ = measured_key_ = begin_;
  // An answer with all rows needs their size, and the count comes with it.
  unknown_ = options_.limit <= 0 && !options_.keys_only && !options_.count_only ? Unknown::kSize : Unknown::kCount;
  count(reader, kFirstSlice);
}

void RangeCursor::set_count(std::int64_t keys) {
  answer_.count = keys;
  left_ = options_.count_only ? 0 : keys;
  answer_.more = options_.limit > 0 && left_ > options_.limit;
  if (answer_.more) left_ = options_.limit;
  to_measure_ = left_;
}

bool RangeCursor::count(const RangeReader& reader, std::size_t budget) {
  const IndexRoot& index = reader.view().index;
  if (unknown_ == Unknown::kCount) {
    if (!index.add_count(rest(measured_key_), before_, budget, total_.keys, measured_key_)) return false;
    set_count(total_.keys);
    total_ = {};
    measured_key_ = begin_;
    unknown_ = answer_.more || options_.keys_only || left_ == 0 ? Unknown::kRows : Unknown::kSize;
  }
  if (unknown_ == Unknown::kSize) {
    if (!index.add_size(rest(measured_key_), before_, budget, total_, measured_key_)) return false;
    set_count(total_.keys);
    to_measure_ = 0;
    unknown_ = Unknown::kRows;
  }
  return true;
}

base::Result<> RangeCursor::check(const RangeReader& reader) const {
  if (hold_ == Hold::kOwners) return {};
  if (store_ != reader.view().store) return base::Error(Errc::kReplaced);
  if (hold_ == Hold::kNone && answer_.revision < reader.compact_revision_) return base::Error(Errc::kCompacted);
  return {};
}

// This is computed for each use, because it points into members, and these move with the cursor.
KeyRange RangeCursor::range() const {
  if (single_) return KeyRange::single(begin_);
  return has_end_ ? KeyRange::interval(begin_, end_) : KeyRange::from(begin_);
}

KeyRange RangeCursor::rest(const base::Bytes& from) const {
  return range().starting_at(from);
}

base::Error RangeCursor::missing(std::int64_t keys) const {
  return base::Error(Errc::kRowMissing, std::to_string(keys) + " keys of revision " + std::to_string(answer_.revision) + " in the index");
}

base::Result<bool> RangeCursor::measure(const RangeReader& reader, std::size_t budget) {
  if (unknown_ == Unknown::kRows && to_measure_ == 0) return true;
  ETCDPP_TRY(check(reader));
  if (!count(reader, budget)) return false;
  if (to_measure_ == 0) return true;
  IndexCursor cursor(reader.view().index, rest(measured_key_), before_);
  KeyState state;
  cursor.end_slice_at(std::max<std::size_t>(budget, 1));
  while (to_measure_ > 0) {
    if (!cursor.next(state)) {
      if (!cursor.slice_ended()) return missing(to_measure_);
      set_behind(measured_key_, cursor.last_key());
      return false;
    }
    ++total_.keys;
    total_.framed_bytes +=
        options_.keys_only ? keys_only_framed_size(state) : static_cast<std::int64_t>(framed_size(state.row_bytes));
    --to_measure_;
  }
  return true;
}

base::Result<> RangeCursor::next(const RangeReader& reader, std::size_t max_rows, std::size_t max_bytes,
                                 std::vector<RangeRow>& rows) {
  ETCDPP_ASSERT(unknown_ == Unknown::kRows, "rows of a range were asked for before its keys had been counted");
  if (left_ == 0) return {};
  ETCDPP_TRY(check(reader));
  IndexCursor cursor(reader.view().index, rest(next_key_), before_);
  KeyState state;
  base::BytesView last;
  const std::size_t first = rows.size();
  std::size_t bytes = 0;
  const auto wants_more = [&] { return left_ > 0 && rows.size() - first < max_rows && bytes < max_bytes; };
  const auto next_rows = [&] {
    return [cursor, left = left_]() mutable {
      KeyState next;
      return left-- > 0 && cursor.next(next) ? std::optional(next.modified) : std::nullopt;
    };
  };
  while (wants_more()) {
    const std::size_t allowed = prefetch_ ? prefetch_->may_read(reader, next_rows) : max_rows;
    if (allowed == 0) break;
    const std::size_t group = rows.size(), bytes_before = bytes;
    while (wants_more() && rows.size() - group < allowed) {
      // The keys were counted at the start, and the pinned state does not change. Without this check, a caller might
      // never end.
      if (!cursor.next(state)) return missing(left_);
      rows.push_back({state, {}});
      bytes += options_.keys_only ? static_cast<std::size_t>(keys_only_framed_size(state)) : framed_size(state.row_bytes);
      --left_;
      last = state.key;
    }
    if (!options_.keys_only) ETCDPP_TRY(read_values(reader, std::span(rows).subspan(group)));
    if (prefetch_) prefetch_->was_read(rows.size() - group, bytes - bytes_before);
  }
  if (left_ == 0) {
    pin_.release();
  } else if (!last.empty()) {
    set_behind(next_key_, last);
  }
  return {};
}

}  // namespace etcdpp::mvcc
