#include <etcdpp/mvcc/event_log.h>

#include <algorithm>
#include <utility>

namespace etcdpp::mvcc {

EventLog::Reader::Reader(EventLog& log, Listener& listener) : log_(log), listener_(listener) {
  wanted_.add_all();
  std::lock_guard lock(log_.mutex_);
  log_.readers_.push_back(this);
}

EventLog::Reader::~Reader() {
  std::lock_guard lock(log_.mutex_);
  std::erase(log_.readers_, this);
}

void EventLog::Reader::set_active(bool active) {
  std::lock_guard lock(log_.mutex_);
  active_ = active;
  wants_wake_ = true;
  taken_ = log_.head();
}

void EventLog::Reader::want(KeyFilter keys) {
  std::lock_guard lock(log_.mutex_);
  wanted_ = std::move(keys);
}

EventLog::Reader::Place EventLog::Reader::want_also(base::BytesView key) {
  std::lock_guard lock(log_.mutex_);
  wanted_.add(key);
  return {taken_, log_.epoch_};
}

EventLog::Reader::Place EventLog::Reader::want_all() {
  std::lock_guard lock(log_.mutex_);
  wanted_.add_all();
  return {taken_, log_.epoch_};
}

EventLog::EventLog(std::int64_t revision, const EventLogOptions& options)
    : options_(options), head_(revision), first_(revision + 1) {}

// All clients wait while a deletion is applied. So its events get their memory at once, or are not collected if on_end() would
// drop them.
void EventLog::on_large_deletion(std::size_t keys, std::size_t key_bytes) {
  constexpr std::size_t kEncodingBytes = 16, kPlaceBytes = 16;
  too_large_ |= keys * (key_bytes + kEncodingBytes + kPlaceBytes) > options_.max_bytes;
  if (!too_large_ && building_.empty()) building_.reserve(keys, keys * (key_bytes + kEncodingBytes));
}

void EventLog::on_change(const Change& change) {
  if (change.continues_range) building_spans_.extend(change.key);
  else building_spans_.add(change.key);
  if (!too_large_) building_.add(change.key, change.key_value, change.tombstone, change.creates);
}

void EventLog::on_end(std::int64_t main) {
  RevisionEvents events = building_.take(main);
  if (std::exchange(too_large_, false) || events.memory_bytes() > options_.max_bytes) events = {};
  constexpr std::size_t kLargeRevisionsPerLog = 64;
  std::shared_ptr<const KeySpans> spans;
  if (!events || (events.size() > 1 && events.memory_bytes() > options_.max_bytes / kLargeRevisionsPerLog)) {
    building_spans_.sort();
    spans = std::make_shared<const KeySpans>(std::move(building_spans_));
  }
  building_spans_.clear();
  ended_.push_back({main, std::move(events), std::move(spans)});
}

void EventLog::publish(std::int64_t revision) {
  // The hashes are computed once for all readers, and without the mutex. For a large revision, waking all is cheaper.
  key_hashes_.clear();
  bool wakes_all = ended_.empty();
  for (const Ended& ended : ended_) {
    wakes_all |= ended.spans != nullptr;
    for (std::size_t i = 0; !wakes_all && i < ended.events.size(); ++i) key_hashes_.push_back(KeyFilter::hash(ended.events[i].key));
  }
  std::lock_guard lock(mutex_);
  const std::int64_t before = head_.load(std::memory_order_relaxed);
  for (Ended& ended : ended_) {
    if (ended.revision != first_ + static_cast<std::int64_t>(revisions_.size())) restart_at(ended.revision);
    if (!ended.events) complete_from_ = ended.revision + 1;
    if (ended.spans) {
      bytes_ += ended.spans->memory_bytes();
      spans_.emplace(ended.revision, std::move(ended.spans));
    }
    bytes_ += ended.events.memory_bytes();
    revisions_.push_back(std::move(ended.events));
  }
  ended_.clear();
  if (revisions_.empty()) first_ = revision + 1;
  head_.store(revision, std::memory_order_release);
  if (revision != before) {
    for (Reader* reader : readers_) {
      if (!reader->active_) continue;
      if (!wakes_all && reader->taken_ == before && !wanted(*reader)) reader->taken_ = revision;
      else if (std::exchange(reader->wants_wake_, false)) reader->listener_.on_new_events();
    }
  }
  trim();
}

bool EventLog::wanted(const Reader& reader) const {
  return std::any_of(key_hashes_.begin(), key_hashes_.end(), [&](std::uint64_t hash) { return reader.wanted_.may_want(hash); });
}

void EventLog::reset(std::int64_t revision) {
  std::lock_guard lock(mutex_);
  ended_.clear();
  restart_at(revision + 1);
  head_.store(revision, std::memory_order_release);
  ++epoch_;
  for (Reader* reader : readers_) {
    reader->taken_ = revision;
    if (reader->active_ && std::exchange(reader->wants_wake_, false)) reader->listener_.on_new_events();
  }
}

void EventLog::restart_at(std::int64_t first) {
  revisions_.clear();
  spans_.clear();
  bytes_ = 0;
  first_ = complete_from_ = first;
}

void EventLog::trim() {
  std::int64_t taken = head();
  for (const Reader* reader : readers_) {
    if (reader->active_) taken = std::min(taken, reader->taken_);
  }
  drop_spans_up_to(taken);
  while (!revisions_.empty()) {
    const bool unread = first_ > taken;
    if (bytes_ <= options_.max_bytes && (unread || (bytes_ <= options_.history_bytes && first_ >= complete_from_))) return;
    // Losing a revision sends all watchers of a hub to the database. Losing only its events sends those in its spans.
    if (unread && drop_large_events()) continue;
    bytes_ -= revisions_.front().memory_bytes();
    revisions_.pop_front();
    drop_spans_up_to(first_++);
  }
}

bool EventLog::drop_large_events() {
  for (const auto& [revision, spans] : spans_) {
    RevisionEvents& events = revisions_[static_cast<std::size_t>(revision - first_)];
    if (!events) continue;
    bytes_ -= events.memory_bytes();
    events = {};
    complete_from_ = std::max(complete_from_, revision + 1);
    return true;
  }
  return false;
}

void EventLog::drop_spans_up_to(std::int64_t revision) {
  for (; !spans_.empty() && spans_.begin()->first <= revision; spans_.erase(spans_.begin())) bytes_ -= spans_.begin()->second->memory_bytes();
}

void EventLog::copy(std::int64_t first, std::int64_t from, std::int64_t to, std::size_t max_revisions, std::size_t max_bytes,
                    Batch& batch) const {
  batch.revisions.clear();
  batch.spans.reset();
  batch.from = from;
  batch.first = first;
  batch.head = head();
  batch.epoch = epoch_;
  if (from < first) return;
  std::size_t bytes = 0;
  to = std::min(to, batch.head);
  for (auto at = static_cast<std::size_t>(from - first_); at < revisions_.size() && batch.revisions.size() < max_revisions; ++at) {
    if (first_ + static_cast<std::int64_t>(at) > to || bytes >= max_bytes) break;
    bytes += revisions_[at].memory_bytes();
    batch.revisions.push_back(revisions_[at]);
  }
}

void EventLog::read(std::int64_t from, std::int64_t to, std::size_t max_revisions, std::size_t max_bytes, Batch& batch) const {
  std::lock_guard lock(mutex_);
  copy(std::max(first_, complete_from_), from, to, max_revisions, max_bytes, batch);
}

void EventLog::take(Reader& reader, std::int64_t from, std::size_t max_revisions, std::size_t max_bytes, Batch& batch) {
  std::lock_guard lock(mutex_);
  from = std::max(from, reader.taken_ + 1);
  const auto large = spans_.lower_bound(from);
  if (large != spans_.end() && large->first == from) {
    const bool kept = static_cast<bool>(revisions_[static_cast<std::size_t>(from - first_)]);
    copy(kept ? first_ : from + 1, from, from, 1, 1, batch);
    batch.spans = large->second;
    reader.taken_ = from;
  } else {
    copy(first_, from, large == spans_.end() ? head() : large->first - 1, max_revisions, max_bytes, batch);
    // The reader owns what it receives. Revisions that are no longer kept are lost for it.
    reader.taken_ = batch.revisions.empty() ? batch.head : batch.revisions.back().revision();
  }
  reader.wants_wake_ = reader.taken_ == batch.head;
}

std::size_t EventLog::bytes() const {
  std::lock_guard lock(mutex_);
  return bytes_;
}

}  // namespace etcdpp::mvcc
