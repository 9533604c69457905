#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <etcdpp/base/guarded.h>
#include <etcdpp/mvcc/commit_observer.h>
#include <etcdpp/mvcc/key_filter.h>
#include <etcdpp/mvcc/key_spans.h>
#include <etcdpp/mvcc/revision_events.h>

namespace etcdpp::mvcc {

struct EventLogOptions {
  /// The largest size of the log. Above it, the oldest events are dropped even if a hub has not taken them yet. That
  /// hub then reads them from the database.
  std::size_t max_bytes = 64 << 20;
  /// Events that all hubs have taken are kept for watchers that catch up, as long as the log is not larger than this.
  std::size_t history_bytes = 16 << 20;
};

/// The newest revisions with their events, in order. Apply writes them, and the watch hub of each I/O thread reads
/// them. Hop 12 of a Put.
///
/// Apply appends events through the interface CommitObserver. After each batch, and after the View is published,
/// publish() makes the events visible to the hubs and wakes those that wait.
///
/// Threads: only the apply loop calls on_change, on_end, publish and reset; any thread may call the others. There is
/// one mutex, which is held only while references are moved.
/// Bound: EventLogOptions. Of a large revision that does not fit, only the KeySpans are kept, until all hubs have them.
class EventLog final : public CommitObserver {
 public:
  /// The log calls a Listener when there are new events. The listener should make the thread that owns the hub call
  /// WatchHub::step().
  class Listener {
   public:
    virtual ~Listener() = default;
    /// Called by the apply loop while it holds the mutex of the log, so it must not call the log. Between two calls of
    /// take() by the same reader, it is called at most once.
    virtual void on_new_events() = 0;
  };

  /// The position of a hub in the log.
  class Reader {
   public:
    Reader(EventLog& log, Listener& listener);
    ~Reader();
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    /// Call it with true while the hub has watchers. The log calls the listener and keeps unread events only for an
    /// active reader.
    void set_active(bool active);
    /// Sets the keys that this reader wants; at first it wants all. While the reader has taken everything, revisions
    /// without a wanted key are skipped: nobody is woken for them, and the next take() begins after them.
    void want(KeyFilter keys);
    /// The position up to which the reader has taken or skipped revisions, and the number of resets at that time.
    struct Place {
      std::int64_t taken;
      std::uint64_t epoch;
    };
    /// Adds one key, or all keys, to the wanted ones. No revision after the returned place is skipped if it contains such a key.
    Place want_also(base::BytesView key);
    Place want_all();

   private:
    friend class EventLog;
    EventLog& log_;
    Listener& listener_;
    // Guarded by the log's mutex.
    std::int64_t taken_ = 0;
    bool active_ = false;
    bool wants_wake_ = true;
    KeyFilter wanted_;
  };

  /// `revision` is the current one of the store; the log begins after it. The log is an observer of the store, so it
  /// may have to exist before the store is restored. Then create it with 1, and call reset() afterwards.
  explicit EventLog(std::int64_t revision, const EventLogOptions& options = {});

  void on_large_deletion(std::size_t keys, std::size_t key_bytes) override;
  void on_change(const Change& change) override;
  void on_end(std::int64_t main) override;
  /// Makes all completed transactions visible. `revision` is that of the published View.
  void publish(std::int64_t revision);
  /// The store was replaced, because a snapshot was installed. The log becomes empty and continues after `revision`.
  /// Every hub notices.
  void reset(std::int64_t revision);

  /// The newest published revision.
  std::int64_t head() const { return head_.load(std::memory_order_acquire); }

  /// The result of reading the log.
  struct Batch {
    /// Contiguous revisions, beginning with the wanted one. It is empty if there are no newer ones, or if the wanted
    /// one is no longer kept.
    std::vector<RevisionEvents> revisions;
    /// The first revision that the reader had not skipped. For read(), it is the revision that was asked for.
    std::int64_t from = 0;
    /// The first revision that is kept. If it is greater than the wanted one, read the older revisions from the
    /// database.
    std::int64_t first = 0;
    std::int64_t head = 0;
    /// The number of resets.
    std::uint64_t epoch = 0;
    /// take() returns a large revision by itself, with these spans. If its events are not kept, `revisions` is empty.
    std::shared_ptr<const KeySpans> spans{};
  };
  /// Reads the revisions from `from` to at most `to`. It stops when it has reached `max_revisions` or `max_bytes`; the
  /// last revision may exceed `max_bytes`. `batch` can be reused.
  void read(std::int64_t from, std::int64_t to, std::size_t max_revisions, std::size_t max_bytes, Batch& batch) const;
  /// Reads the revisions from `from` on that `reader` has not taken or skipped yet, and marks them as taken. The
  /// listener is called again only after the reader has taken everything up to head().
  void take(Reader& reader, std::int64_t from, std::size_t max_revisions, std::size_t max_bytes, Batch& batch);

  std::size_t bytes() const;

 private:
  void copy(std::int64_t first, std::int64_t from, std::int64_t to, std::size_t max_revisions, std::size_t max_bytes,
            Batch& batch) const ETCDPP_WITH_LOCK(mutex_);
  void trim() ETCDPP_WITH_LOCK(mutex_);
  /// Drops the events of the oldest large revision that still has them. Returns false if there is none.
  bool drop_large_events() ETCDPP_WITH_LOCK(mutex_);
  void drop_spans_up_to(std::int64_t revision) ETCDPP_WITH_LOCK(mutex_);
  void restart_at(std::int64_t first) ETCDPP_WITH_LOCK(mutex_);
  bool wanted(const Reader& reader) const;

  const EventLogOptions options_;
  // For the apply loop: the current transaction, and those of this batch.
  RevisionEventsBuilder building_;
  bool too_large_ = false;
  KeySpans building_spans_;
  struct Ended {
    std::int64_t revision;
    RevisionEvents events;
    std::shared_ptr<const KeySpans> spans;
  };
  std::vector<Ended> ended_;
  std::vector<std::uint64_t> key_hashes_;

  std::atomic<std::int64_t> head_;
  mutable std::mutex mutex_;
  // revisions_[i] is first_ + i. It is null if its events were dropped, which is true of none from complete_from_ on.
  std::deque<RevisionEvents> revisions_ ETCDPP_GUARDED_BY(mutex_);
  std::int64_t first_ ETCDPP_GUARDED_BY(mutex_);
  std::int64_t complete_from_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::map<std::int64_t, std::shared_ptr<const KeySpans>> spans_ ETCDPP_GUARDED_BY(mutex_);
  std::size_t bytes_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::uint64_t epoch_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::vector<Reader*> readers_ ETCDPP_GUARDED_BY(mutex_);
};

}  // namespace etcdpp::mvcc
