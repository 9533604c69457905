#include <etcdpp/query/range_selector.h>

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include <etcdpp/mvcc/key_value.h>
#include <etcdpp/query/range_selection.h>

namespace etcdpp::server {

namespace {

using etcdserverpb::RangeRequest;
using mvcc::KeyState;

bool filters(const RangeRequest& r) {
  return r.min_mod_revision() != 0 || r.max_mod_revision() != 0 || r.min_create_revision() != 0 || r.max_create_revision() != 0;
}

bool orders(const RangeRequest& r) {
  return r.sort_order() != RangeRequest::NONE && !(r.sort_order() == RangeRequest::ASCEND && r.sort_target() == RangeRequest::KEY);
}

/// Whether the rows are sorted although the request names no order.
bool orders_late(const RangeRequest& r) { return r.sort_order() == RangeRequest::NONE && r.sort_target() != RangeRequest::KEY; }

bool by_value(const RangeRequest& r) { return r.sort_target() == RangeRequest::VALUE; }

/// The number of rows above the limit that are kept before the surplus is removed.
constexpr std::int64_t kLeastSurplus = 1'000;

/// The largest number of rows that are kept at the same time.
std::int64_t most_rows(const RangeRequest& r, std::int64_t keys) {
  if (r.limit() <= 0) return keys;
  if (!orders(r) && !orders_late(r)) return std::min(keys, r.limit());
  return r.limit() >= keys / 2 ? keys : std::min(keys, r.limit() + std::max(r.limit(), kLeastSurplus));
}

/// Applies keys_only: removes the value, and also the lease, unless the value had to be read anyway.
void strip(mvcc::KeyValue& kv, bool keep_lease) {
  kv.value = {};
  if (!keep_lease) kv.lease = 0;
}

}  // namespace

bool RangeSelector::needed(const RangeRequest& request) {
  return !request.count_only() && (filters(request) || orders(request) || orders_late(request));
}

std::size_t RangeSelector::memory_for(const RangeRequest& request, std::int64_t keys) {
  return static_cast<std::size_t>(most_rows(request, keys)) * sizeof(ChosenRow);
}

RangeSelector::RangeSelector(const RangeRequest& request, mvcc::Revision before)
    : request_(request),
      before_(before),
      limit_(std::clamp<std::int64_t>(request.limit(), 0, std::numeric_limits<std::int64_t>::max() - 1)),
      sorted_(orders(request) || orders_late(request)),
      descends_(request.sort_order() == RangeRequest::DESCEND),
      room_(static_cast<std::size_t>(most_rows(request, std::numeric_limits<std::int64_t>::max()))),
      next_key_(request.key()),
      sorter_(by_value(request), descends_) {
  if (limit_ > 0 && !orders(request) && (!sorted_ || !filters(request))) stop_at_ = limit_ + 1;
}

bool RangeSelector::matches(const KeyState& state) const {
  const std::int64_t mod = state.modified.main;
  const std::int64_t created = state.create_revision;
  return (request_.max_mod_revision() == 0 || mod <= request_.max_mod_revision()) &&
         (request_.min_mod_revision() == 0 || mod >= request_.min_mod_revision()) &&
         (request_.max_create_revision() == 0 || created <= request_.max_create_revision()) &&
         (request_.min_create_revision() == 0 || created >= request_.min_create_revision());
}

base::Result<bool> RangeSelector::walk(const mvcc::RangeReader& reader, std::size_t budget) {
  if (cut_due_) {
    ETCDPP_ASSIGN(const bool sorted, sort(reader, budget));
    if (!sorted) return false;
    ETCDPP_TRY(cut(reader));
    cut_due_ = false;
    return walked_;
  }
  if (walked_) return true;
  const auto range = mvcc::KeyRange::of(request_.key(), request_.range_end()).starting_at(next_key_);
  mvcc::IndexCursor cursor(reader.view().index, range, before_);
  cursor.end_slice_at(std::max<std::size_t>(budget, 1));
  KeyState state;
  while (cursor.next(state)) {
    if (!matches(state)) continue;
    ++matched_;
    ETCDPP_TRY(keep(reader, state));
    if (matched_ == stop_at_ || (sorted_ && kept_.size() >= room_)) break;
  }
  if (matched_ == stop_at_ && stop_at_ != 0) {
    walked_ = true;
  } else if (cursor.slice_ended() || (sorted_ && kept_.size() >= room_)) {
    next_key_.assign(cursor.last_key());
    next_key_.push_back('\0');
    cut_due_ = sorted_ && kept_.size() >= room_;
  } else {
    walked_ = true;
  }
  if (walked_ && limit_ > 0 && kept_.size() > static_cast<std::size_t>(limit_)) cut_due_ = true;
  return walked_ && !cut_due_;
}

base::Result<> RangeSelector::keep(const mvcc::RangeReader& reader, const KeyState& state) {
  const auto ordinal = static_cast<std::uint32_t>(matched_);
  const bool by_key = request_.sort_target() == RangeRequest::KEY;
  ChosenRow row{0, state.modified, descends_ && by_key ? ~ordinal : ordinal, 0};
  std::size_t row_bytes = state.row_bytes;
  switch (request_.sort_target()) {
    case RangeRequest::VERSION: row.order = static_cast<std::uint64_t>(state.version); break;
    case RangeRequest::CREATE: row.order = static_cast<std::uint64_t>(state.create_revision); break;
    case RangeRequest::MOD: row.order = static_cast<std::uint64_t>(state.modified.main); break;
    default: break;
  }
  if (descends_ && !by_key) row.order = ~row.order;
  mvcc::KeyValue kv{};
  if (by_value(request_)) {
    ETCDPP_ASSIGN(const base::BytesView stored, reader.row(state.modified, state.row_bytes));
    ETCDPP_ASSIGN(kv, mvcc::decode_key_value(stored));
    row.order = RowSorter::order_of(kv.value, descends_);
  }
  const bool wanted = (sorted_ || limit_ == 0 || kept_.size() < static_cast<std::size_t>(limit_)) && !behind_cut(row, kv.value);
  if (by_value(request_)) {
    strip(kv, true);
    if (request_.keys_only()) row_bytes = mvcc::encoded_size(kv);
    reader.transaction().forget_joined();
  } else if (request_.keys_only()) {
    row_bytes = mvcc::encoded_size({.key = state.key,
                                    .create_revision = state.create_revision,
                                    .mod_revision = state.modified.main,
                                    .version = state.version,
                                    .value = {}});
  }
  if (!wanted) return {};
  // Locks and elections ask for the oldest or newest key. Keeping only the best row spares them the sorting.
  if (sorted_ && limit_ == 1 && !by_value(request_) && !kept_.empty()) {
    if (std::tie(row.order, row.ordinal) > std::tie(kept_.back().order, kept_.back().ordinal)) return {};
    kept_.pop_back();
    total_bytes_ = 0;
  }
  row.framed_bytes = static_cast<std::uint32_t>(mvcc::framed_size(row_bytes));
  total_bytes_ += row.framed_bytes;
  kept_.push_back(row);
  in_order_ = false;
  return {};
}

bool RangeSelector::behind_cut(const ChosenRow& row, base::BytesView value) const {
  if (!cut_known_ || row.order < cut_at_) return false;
  if (row.order > cut_at_) return true;
  // Rows with equal sort keys are in the order of their keys, except if the order of keys is reversed.
  if (!by_value(request_)) return request_.sort_target() != RangeRequest::KEY;
  const int order = value.compare(cut_value_);
  return descends_ ? order <= 0 : order >= 0;
}

base::Result<bool> RangeSelector::sort(const mvcc::RangeReader& reader, std::size_t budget) {
  if (in_order_) return true;
  if (!std::exchange(sorting_, true)) sorter_.begin(kept_);
  ETCDPP_ASSIGN(in_order_, sorter_.step(reader, kept_, budget));
  if (in_order_) sorting_ = false;
  return in_order_;
}

base::Result<> RangeSelector::cut(const mvcc::RangeReader& reader) {
  while (kept_.size() > static_cast<std::size_t>(limit_)) {
    total_bytes_ -= kept_.back().framed_bytes;
    kept_.pop_back();
  }
  cut_known_ = true;
  cut_at_ = kept_.back().order;
  if (by_value(request_) && !walked_) {
    ETCDPP_ASSIGN(const base::BytesView value, value_of(reader, kept_.back().modified));
    cut_value_.assign(value);
    reader.transaction().forget_joined();
  }
  return {};
}

base::Result<bool> RangeSelector::arrange(const mvcc::RangeReader& reader, std::size_t budget) {
  if (sorted_) {
    ETCDPP_ASSIGN(const bool sorted, sort(reader, budget));
    if (!sorted) return false;
  }
  for (budget *= 8; !kept_.empty() && budget > 0; --budget) {
    rows_.push_back(kept_.back().modified);
    kept_.pop_back();
  }
  return kept_.empty();
}

base::Result<> RangeSelector::choose_all(const mvcc::RangeReader& reader) {
  constexpr std::size_t kAll = std::numeric_limits<std::size_t>::max();
  for (bool walked = false; !walked;) {
    ETCDPP_ASSIGN(walked, walk(reader, kAll));
  }
  for (bool arranged = false; !arranged;) {
    ETCDPP_ASSIGN(arranged, arrange(reader, kAll));
  }
  return {};
}

base::Result<> RangeSelector::append_next(const mvcc::RangeReader& reader, std::string& out) {
  ETCDPP_ASSIGN(const base::BytesView row, reader.row(rows_.back()));
  rows_.pop_back();
  if (!request_.keys_only()) {
    append_encoded_row(row, out);
  } else {
    ETCDPP_ASSIGN(mvcc::KeyValue kv, mvcc::decode_key_value(row));
    strip(kv, by_value(request_));
    append_encoded_row(kv, out);
  }
  reader.transaction().forget_joined();
  return {};
}

base::Result<> RangeSelector::append_next_if_cached(const mvcc::RangeReader& reader, std::string& out) {
  const auto next_rows = [this] {
    return [this, left = rows_.size()]() mutable { return left > 0 ? std::optional(rows_[--left]) : std::nullopt; };
  };
  if (prefetch_.may_read(reader, next_rows) == 0) return {};
  const std::size_t before = out.size();
  ETCDPP_TRY(append_next(reader, out));
  prefetch_.was_read(1, out.size() - before);
  return {};
}

}  // namespace etcdpp::server
