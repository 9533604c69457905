// The part of the watch hub that writes very long responses. A response cannot end within a revision, and one revision can
// delete millions of keys. So the events, and above all their previous values, are collected in slices.
#include <etcdpp/mvcc/watch_hub.h>

#include "watcher.h"

namespace etcdpp::mvcc {

bool WatchHub::begin_draft(const Touched& touched, std::span<const RevisionEvents> revisions, std::int64_t header) {
  if (touched.count <= options_.events_at_once && touched.lookups_left <= options_.lookups_at_once) return false;
  Watcher& watcher = *touched.watcher;
  std::unique_ptr<WatchDraft> draft = watcher.stream->sink.draft();
  if (!draft) return false;
  const auto first = revisions.begin() + by_watcher_[touched.first].revision;
  const auto last = revisions.begin() + by_watcher_[touched.first + touched.count - 1].revision;
  remove(watcher);
  watcher.next = first->revision();
  if (drafting_) {
    // A waiting watcher holds no events. It finds them again when it has its turn.
    watcher.place = Watcher::Place::kAwaitingDraft;
    awaiting_draft_->push_back(watcher);
  } else {
    watcher.place = Watcher::Place::kDrafting;
    drafting_ = std::make_unique<Drafting>(Drafting{&watcher, std::move(draft), header, {first, last + 1}});
  }
  return true;
}

void WatchHub::continue_draft() {
  if (!drafting_) {
    // The watcher that was released last may still wait for its revisions from the database.
    if (asked_ || awaiting_draft_->empty()) return;
    Watcher& waiting = *awaiting_draft_->first();
    remove(waiting);
    return join_or_lag(waiting);
  }
  Drafting& job = *drafting_;
  Watcher& watcher = *job.watcher;
  const KeyRange range = watcher.range();
  const std::size_t enough = job.events_added + options_.events_per_slice;
  std::size_t bytes = 0, looks = 0;
  for (; job.revision < job.revisions.size(); ++job.revision, job.event = 0) {
    const RevisionEvents& revision = job.revisions[job.revision];
    while (job.event < revision.size()) {
      if (job.events_added == enough || bytes > options_.bytes_per_slice || ++looks > options_.matches_per_pass) return;
      const Event event = revision[job.event++];
      if (!range.contains(event.key) || watcher.filtered(event)) continue;
      base::Bytes previous;
      if (watcher.prev_kv && !event.creates) previous = store_.value_at(event.key, revision.revision() - 1).value_or("");
      job.draft->add({event.encoded, previous});
      ++job.events_added;
      bytes += event.encoded.size() + previous.size();
    }
  }
  job.draft->send({.watch_id = watcher.id, .revision = job.header, .fragment = watcher.fragment});
  events_sent_ += job.events_added;
  watcher.quiet = false;
  watcher.next = job.revisions.back().revision() + 1;
  remove(watcher);
  join_or_lag(watcher);
}

}  // namespace etcdpp::mvcc
