#include <etcdpp/archive/log_tail.h>

#include <algorithm>
#include <iterator>

#include "chunk.h"

namespace etcdpp::archive {
namespace {

/// The first pass. It follows the log as it was when each record was written.
class EntrySearch {
 public:
  EntrySearch(std::uint64_t after, std::span<const Applied> ends, std::uint64_t enough_bytes)
      : begin_(after), ends_(ends), enough_bytes_(enough_bytes), log_{.after = after}, last_(after) {}

  /// Returns true when `found` is final.
  bool add(const wal::Record& record) {
    if (is_of_type(record, wal::RecordType::kEntry)) return add_entry(record.data);
    const auto marker = is_of_type(record, wal::RecordType::kSnapshot) ? wal::decode_marker(record.data) : std::nullopt;
    if (!marker || marker->index <= log_.after) return false;
    // Unless the log has its entry, the marker is that of a snapshot from the leader.
    if (marker->index <= last_ && log_.term_of(marker->index) == marker->term) return false;
    snapshot_ = marker->index;
    return false;
  }

  /// Whether the last of the ends has come in a snapshot.
  bool ends_with_snapshot() const { return snapshot_ == ends_.back().index; }

  std::optional<LogTail::Entries> found;

 private:
  bool add_entry(base::BytesView bytes) {
    const EntryHead entry = head_of(bytes);
    // A crash may leave a marker that never came into force. Only the next entry shows that it has.
    const bool follows_snapshot = std::exchange(snapshot_, std::nullopt) == entry.index - 1;
    if (entry.index > last_ + 1 || follows_snapshot) {
      if (found) return true;
      log_ = {.after = entry.index - 1};
      if (log_.after >= ends_.back().index && follows_snapshot) return true;
    }
    log_.terms.erase(log_.terms.lower_bound(entry.index), log_.terms.end());
    log_.after = std::max(begin_, std::min(log_.after, entry.index - 1));
    last_ = std::max(begin_, entry.index);
    if (entry.index <= begin_) return false;
    if (log_.term_of(entry.index) != entry.term) log_.terms[entry.index] = entry.term;
    log_.bytes += bytes.size();

    const auto end = std::ranges::lower_bound(ends_, entry.index, {}, &Applied::index);
    if (end == ends_.end() || end->index != entry.index || end->term != entry.term) return false;
    found = log_;
    found->last = *end;
    found->request = entry.request();
    return log_.bytes >= enough_bytes_ || end + 1 == ends_.end();
  }

  const std::uint64_t begin_;
  const std::span<const Applied> ends_;
  const std::uint64_t enough_bytes_;
  LogTail::Entries log_;
  std::uint64_t last_;
  std::optional<std::uint64_t> snapshot_;
};

}  // namespace

std::uint64_t LogTail::Entries::term_of(std::uint64_t index) const {
  const auto next = terms.upper_bound(index);
  return next == terms.begin() ? 0 : std::prev(next)->second;
}

base::Result<LogTail::Entries> LogTail::find(std::span<const Applied> ends, std::uint64_t enough_bytes) const {
  EntrySearch search(after_, ends, enough_bytes);
  const auto add = [&search](const wal::Record& record) -> base::Result<bool> { return search.add(record); };
  const auto scanned = wal::scan_records(*env_, directory_, after_, position_, add);
  if (search.found) return *std::move(search.found);
  if (!scanned && !search.ends_with_snapshot()) return scanned.error();
  return Entries{.after = ends.back().index, .last = ends.back()};
}

base::Result<> LogTail::read(const Entries& entries,
                             const std::function<base::Result<>(base::BytesView entry)>& visit) {
  std::uint64_t next = entries.after + 1;
  const auto deliver = [&](const wal::Record& record) -> base::Result<bool> {
    if (!is_of_type(record, wal::RecordType::kEntry)) return false;
    const EntryHead entry = head_of(record.data);
    if (entry.index != next || entry.term != entries.term_of(next)) return false;
    ETCDPP_TRY(visit(record.data));
    return next++ == entries.last.index;
  };
  ETCDPP_ASSIGN(position_, wal::scan_records(*env_, directory_, after_, position_, deliver));
  after_ = entries.last.index;
  return {};
}

}  // namespace etcdpp::archive
