// The part of WatchHub that brings lagging watchers up to date, from the event log or from the database.
#include <etcdpp/mvcc/watch_hub.h>

#include <algorithm>
#include <cstdint>

#include "catch_up_queue.h"
#include "watcher.h"

namespace etcdpp::mvcc {

namespace {

/// The limit for events that one slice sends to watchers that catch up. Only the last response may exceed it. This is
/// about a millisecond of work.
constexpr std::size_t kSliceBytes = 2 << 20;

}  // namespace

bool WatchHub::cancel_compacted(CatchUpQueue& queue) {
  const std::int64_t compact_revision = store_.compact_revision();
  const std::vector<Watcher*> compacted = queue.take(0, compact_revision - 1, options_.watchers_per_round);
  for (const Watcher* watcher : compacted) {
    Stream& stream = *watcher->stream;
    const WatchId id = watcher->id;
    stream.sink.send({.watch_id = id, .revision = 0, .canceled = true, .compact_revision = compact_revision});
    stream.watchers.erase(id);
    stream.ended.insert(id);
    if (stream.ended.size() > Stream::kMaxEnded) stream.ended.erase(stream.ended.begin());
    forget(1);
  }
  return compacted.size() < options_.watchers_per_round;
}

std::vector<WatchHub::Watcher*> WatchHub::group_for(CatchUpQueue& queue, std::int64_t from, std::int64_t covered_to) {
  queue.end_read(covered_to, covered_to >= cursor_);
  std::vector<Watcher*> group;
  // If the read has brought nothing, those who asked for it are judged anew.
  for (Watcher* watcher : queue.take(from, std::max(from, covered_to), options_.watchers_per_round)) {
    if (watcher->next <= covered_to && watcher->stream->sink.has_room())
      group.push_back(watcher);
    else
      join_or_lag(*watcher);
  }
  return group;
}

void WatchHub::catch_up() {
  if (lagging_->empty() || !cancel_compacted(*lagging_)) return;
  // This reads no revision, but tells where the log begins.
  log_.read(cursor_, cursor_, 0, 0, batch_);
  for (Watcher* watcher : lagging_->take(0, std::min(batch_.first - 1, cursor_), SIZE_MAX)) {
    watcher->place = Watcher::Place::kDistant;
    distant_->insert(*watcher);
  }
  if (lagging_->empty()) return;

  const std::int64_t from = lagging_->begin_read();
  log_.read(from, cursor_, options_.revisions_per_round, options_.bytes_per_response, batch_);
  // There are no revisions if the log was shortened between the two reads.
  const std::int64_t covered_to = batch_.revisions.empty() ? from - 1 : batch_.revisions.back().revision();
  std::vector<Watcher*> group = group_for(*lagging_, from, covered_to);
  feed(group, batch_.revisions, covered_to, batch_.head);
  end_pass();
}

void WatchHub::request_history() {
  if (asked_ || distant_->empty() || !cancel_compacted(*distant_) || distant_->empty()) return;
  asked_from_ = distant_->begin_read();
  std::size_t room = options_.bytes_of_history;
  for (const Watcher* watcher : distant_->between(asked_from_, asked_from_, options_.watchers_per_round))
    room = std::max(room, std::min(options_.bytes_per_response, watcher->stream->sink.room()));
  asked_ = true;
  store_.read_history(++ticket_, asked_from_, room);
}

void WatchHub::on_history(HistoryBatch batch) {
  if (!asked_ || batch.ticket != ticket_) return;
  asked_ = false;
  if (batch.error)
    for (const Watcher* watcher : distant_->between(asked_from_, asked_from_, options_.watchers_per_round))
      watcher->stream->sink.fail(*batch.error);
  // The database may be ahead of this hub's position in the log. Revisions after the cursor come from the log.
  while (!batch.revisions.empty() && batch.revisions.back().revision() > cursor_) batch.revisions.pop_back();
  const std::int64_t covered_to = std::min(batch.covered_to, cursor_);
  std::vector<Watcher*> group = group_for(*distant_, asked_from_, covered_to);
  feed(group, batch.revisions, covered_to, batch.current_revision);
  end_pass();
}

void WatchHub::feed(std::vector<Watcher*>& group, std::span<const RevisionEvents> revisions, std::int64_t covered_to,
                    std::int64_t header) {
  std::size_t given = 0;
  // Watchers whose response was full continue from where it ended.
  while (!group.empty()) {
    WatcherSet set(random_.next());
    std::int64_t from = covered_to;
    for (Watcher* watcher : group) {
      set.insert(watcher->range(), watcher);
      from = std::min(from, watcher->next);
    }
    while (!revisions.empty() && revisions.front().revision() < from) revisions = revisions.subspan(1);
    if (!revisions.empty() && may_exceed_limit(set, revisions.front())) {
      // The group begins with the watcher for which this round was chosen.
      thin_out(set, revisions.front(), group.front(), [&](Watcher& heavy) {
        set.erase(heavy.range(), &heavy);
        join_or_lag(heavy);
      });
      std::erase_if(group, [](const Watcher* watcher) { return watcher->place != Watcher::Place::kNone; });
    }
    const std::size_t matched = match(set, revisions, true);
    const std::int64_t matched_to = matched == revisions.size() ? covered_to : revisions[matched].revision() - 1;
    group_by_watcher();
    std::vector<Watcher*> full;
    for (Watcher* watcher : group) {
      std::int64_t given_to = matched_to;
      if (watcher->pass == pass_) {
        const Touched& touched = touched_[watcher->slot];
        const std::size_t room = watcher->stream->sink.room();
        if (room == 0 || given >= kSliceBytes ||
            (touched.revisions > 1 && room < std::min(touched.bytes, touched.room))) {
          // Another watcher has used up the time or the room of this round. The next round computes a new response for
          // this one.
          join_or_lag(*watcher);
          continue;
        }
        if (begin_draft(touched, revisions, header)) continue;
        deliver(touched, revisions, header);
        // The previous values have been read for the whole group. Another round would read them again.
        given += touched.bytes - touched.previous_bytes;
        if (touched.cut != 0) given_to = touched.cut - 1;
      }
      watcher->next = std::max(watcher->next, given_to + 1);
      if (watcher->next <= covered_to && given < kSliceBytes && !passed_over_enough() &&
          watcher->stream->sink.has_room())
        full.push_back(watcher);
      else
        join_or_lag(*watcher);
    }
    group = std::move(full);
  }
}

}  // namespace etcdpp::mvcc
