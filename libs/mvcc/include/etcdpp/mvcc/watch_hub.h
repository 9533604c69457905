#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/random.h>
#include <etcdpp/mvcc/event_log.h>
#include <etcdpp/mvcc/key_range.h>
#include <etcdpp/mvcc/revision_events.h>
#include <etcdpp/mvcc/watch_sink.h>
#include <etcdpp/mvcc/watcher_set.h>

namespace etcdpp::mvcc {

/// The request of a client for a watcher. Its bytes are used only during the call.
struct WatchCreate {
  WatchId id = 0;  ///< 0: the hub chooses one
  KeyRange range = KeyRange::single("");
  std::int64_t start_revision = 0;  ///< 0: from the next change on
  bool prev_kv = false;
  bool no_put = false;
  bool no_delete = false;
  bool progress_notify = false;
  bool fragment = false;
};

/// Old revisions from the database, for watchers that are too far behind for the event log.
struct HistoryBatch {
  std::uint64_t ticket = 0;
  std::vector<RevisionEvents> revisions;
  /// `revisions` contains everything from the requested revision up to this one. A value below the requested revision
  /// means that a compaction prevented the read; the hub then checks the compact revision again.
  std::int64_t covered_to = 0;
  /// The revision of the store when this was read.
  std::int64_t current_revision = 0;
  /// Set if the requested revision is corrupt. The streams of the watchers that need it then fail.
  std::optional<base::Error> error{};
};

/// What a hub needs from the store.
class WatchStore {
 public:
  virtual ~WatchStore() = default;
  /// The newest published compact revision; −1 if there is none.
  virtual std::int64_t compact_revision() const = 0;
  /// The encoded KeyValue of the key at `revision`. Nothing if it did not exist then, or is compacted. Called in the
  /// thread of the hub.
  virtual std::optional<base::Bytes> value_at(base::BytesView key, std::int64_t revision) = 0;
  /// The hub calls this one. Override it if the value may be corrupt: an error fails the stream (WatchSink::fail).
  virtual base::Result<std::optional<base::Bytes>> read_value(base::BytesView key, std::int64_t revision) { return value_at(key, revision); }
  /// If read_value() fails with backend::kNotCached, the hub passes that value and the next ones to load_values().
  /// Read them from the disk in another thread, and then call WatchHub::on_values_loaded(). read_value() must then not
  /// return kNotCached for the first of them. Only one load runs at a time. Its keys are valid only during the call.
  struct Value {
    base::BytesView key;
    std::int64_t revision;
  };
  virtual void load_values(std::span<const Value> /*values*/) {}
  /// Reads revisions from `from` on, at most about `bytes` bytes, in another thread (history_reader.h). The result
  /// comes through WatchHub::on_history() in the hub's thread. There is one request at a time.
  virtual void read_history(std::uint64_t ticket, std::int64_t from, std::size_t /*bytes*/) { read_history(ticket, from); }
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"
  /// Deprecated: override the function above.
  virtual void read_history(std::uint64_t /*ticket*/, std::int64_t /*from*/) { ETCDPP_ASSERT(false, "a WatchStore must override read_history()"); }
#pragma GCC diagnostic pop
};

struct WatchHubOptions {
  base::Duration progress_interval = std::chrono::minutes(10);
  // The largest response for a watcher that catches up. Only revisions with events for this watcher count. The response
  // is smaller if the stream has less room.
  union {
    std::size_t revisions_per_response = 1000;
    std::size_t revisions_per_batch;  ///< Deprecated: the former name.
  };
  std::size_t bytes_per_response = 24 << 20;
  // One round reads at most this many revisions from the log, for at most this many watchers that catch up together.
  std::size_t revisions_per_round = 4000;
  std::size_t watchers_per_round = 512;
  // A match is one event for one watcher. A pass over the revisions ends after the revision in which it reaches
  // matches_per_pass, which is about a millisecond of work. matches_per_revision limits how many watchers can receive a
  // large revision together.
  std::size_t matches_per_pass = 100'000;
  std::size_t matches_per_revision = 2'000'000;
  // A response goes through a WatchDraft if it has more events than the first limit, or if more previous values than the
  // second limit remain to be read when it is due.
  std::size_t events_at_once = 10'000;
  std::size_t lookups_at_once = 16;
  /// The events that one step adds to a draft, and the previous values that one pass reads of a large revision.
  std::size_t events_per_slice = 1'000;
  /// How much is read from the log at a time for the synced watchers.
  std::size_t bytes_per_slice = 2 << 20;
  /// How much is read from the database at a time, unless a stream has room for more.
  std::size_t bytes_of_history = 8 << 20;
  /// Deprecated. Any other value than this one sets both bytes_per_response and bytes_per_slice.
  std::size_t bytes_per_batch = 2 << 20;
};

/// The watchers of all connections of one I/O thread. The hub finds the events for each of them in the event log, and
/// brings watchers that are behind up to date.
///
/// A watcher is in one of four states:
///
///  - Synced: it has received everything up to the cursor, which is the hub's position in the event log.
///  - Lagging: its next revision is before the cursor. It started in the past, or its stream had no room for an event.
///  - Parked: it is lagging, and its stream still has no room. Only its next revision is kept. etcd calls it a victim.
///  - Drafting: its next response is very long, or needs previous values from the disk. The hub writes one such
///    response at a time, and other such watchers wait.
///
/// If a revision has too many matches for one pass, only watchers with many events in it become lagging. If the log had no
/// room for its events, only those within its KeySpans do. The others stay synced, so no compaction can cancel them.
///
/// Lagging watchers are served in rounds of up to 512, from the log, or from the database if the log does not go back
/// far enough. The rounds take turns between old and recent revisions, so no watcher starves while others keep arriving.
/// They are synced again when they reach the cursor. All of this happens in the hub's own thread, so no event is lost or
/// sent twice.
///
/// Threads: one owner, the I/O thread. Other threads send messages to it. Pure: the time is an argument, and the jitter
/// of progress notifications comes from a random generator.
/// Order: the responses of a stream are in the order of the send() calls. `created` comes before any event of a
/// watcher, and nothing comes after its cancellation. A watcher gets its events in the order of revisions, each exactly
/// once, and a revision is never divided over two deliveries. A request for progress is answered with the revision of
/// the cursor, and only if all events up to it were sent.
///
/// etcd: server/storage/mvcc watchable_store and api/v3rpc watch. Differences: if events of several revisions are
/// ready, they come in one response. A response is cut after 1000 revisions, and also when the stream has no more room.
/// A watcher whose next revision has been compacted is canceled, even if its events are still in memory. When a
/// compaction has canceled a watcher, only its id is kept until the client cancels it too.
class WatchHub {
 public:
  class Stream;

  WatchHub(const WatchHubOptions& options, EventLog& log, EventLog::Listener& listener, WatchStore& store, base::Random random);
  WatchHub(const WatchHub&) = delete;
  WatchHub& operator=(const WatchHub&) = delete;
  ~WatchHub();

  /// Opens a stream. `sink` must outlive it.
  Stream& open(WatchSink& sink, base::Instant now);
  /// Removes the stream and its watchers. Nothing more is sent.
  void close(Stream& stream);

  /// Answers with `created`. If the watcher is refused, the answer also has `canceled` and a reason.
  void create(Stream& stream, const WatchCreate& request);
  /// Answers with `created`, `canceled` and a reason, if the rpc layer refuses the watcher (no permission).
  void reject(Stream& stream, std::string_view reason);
  /// Answers with `canceled`, also for a watcher that a compaction has already canceled. An unknown id gets no answer.
  void cancel(Stream& stream, WatchId id);
  /// Answers with the id −1 if the stream has watchers, and all of them are synced and have reached their start
  /// revision. Otherwise there is no answer.
  void request_progress(Stream& stream);

  /// The sink of the stream has room again.
  void on_room(Stream& stream);
  void on_history(HistoryBatch batch);
  void on_values_loaded() { loading_ = false; }
  /// Does a slice of the work: new events, watchers that catch up, progress notifications. If it returns true, call it
  /// again soon.
  bool step(base::Instant now);
  /// The time of the next progress notification.
  std::optional<base::Instant> next_progress() const;

  std::size_t watchers() const { return watcher_count_; }
  /// Calls `visit` with the range of each watcher of the stream, and returns their number.
  static std::size_t visit_watchers(const Stream& stream, const std::function<void(const KeyRange&)>& visit);
  std::size_t streams() const { return streams_.size(); }
  /// The number of watchers that are not synced. etcd calls them slow watchers.
  std::size_t lagging() const { return watcher_count_ - synced_.size(); }
  /// The number of events that were sent so far.
  std::uint64_t events_sent() const { return events_sent_; }
  std::int64_t cursor() const { return cursor_; }

 private:
  struct Watcher;
  class WatcherList;
  class CatchUpQueue;
  struct Touched;
  struct Match;
  struct Drafting;

  void send_control(Stream& stream, WatchId id, bool created, bool canceled, std::string_view reason = {});
  void send_progress(Stream& stream, WatchId id);
  void remove(Watcher& watcher);
  void forget(std::size_t watchers);
  void join_or_lag(Watcher& watcher);
  void lag_all_synced();
  bool settled(const Watcher& watcher) const;

  bool advance();
  /// Moves the cursor over a large revision, at no cost for the watchers outside its spans.
  void advance_by_spans();
  /// Sends the revisions of batch_ to the watchers of `set`, which is synced_ or a part of it.
  void deliver_batch(WatcherSet& set);
  /// Sends one or more revisions from the front of `revisions` to these synced watchers, and returns how many.
  std::size_t deliver_to_synced(const WatcherSet& set, std::span<const RevisionEvents> revisions);
  /// Takes a watcher out of the synced ones, at the cursor. Pass it to join_or_lag() when the cursor has moved on.
  void leave_behind(Watcher& watcher);
  /// Cancels one round of the watchers whose next revision has been compacted. Returns false if some may be left.
  bool cancel_compacted(CatchUpQueue& queue);
  /// Takes the watchers for which a read has brought something.
  std::vector<Watcher*> group_for(CatchUpQueue& queue, std::int64_t from, std::int64_t covered_to);
  void catch_up();
  void feed(std::vector<Watcher*>& group, std::span<const RevisionEvents> revisions, std::int64_t covered_to, std::int64_t header);
  void request_history();

  /// Returns the number of revisions that it has compared, which is at least 1 if there are any.
  std::size_t match(const WatcherSet& set, std::span<const RevisionEvents> revisions, bool cut);
  /// The most matches that one pass may find in this revision, and whether these watchers could exceed that.
  std::size_t match_limit(const RevisionEvents& revision) const;
  bool may_exceed_limit(const WatcherSet& set, const RevisionEvents& revision) const;
  /// Calls `evict`, which must take the watcher out of `set`, until the matches of the others in `revision` fit into
  /// about one pass. `spared` stays, and so does every watcher that has no more than its share of the limit.
  void thin_out(const WatcherSet& set, const RevisionEvents& revision, const Watcher* spared, const std::function<void(Watcher&)>& evict);
  /// Unwanted events fill no stream, so only this limit ends the work on them.
  bool passed_over_enough() const { return passed_over_ >= options_.matches_per_revision; }
  void group_by_watcher();
  void deliver(const Touched& touched, std::span<const RevisionEvents> revisions, std::int64_t header);
  /// Returns false if the response can be delivered at once. Otherwise, the watcher is now drafting or waits for its turn.
  bool begin_draft(const Touched& touched, std::span<const RevisionEvents> revisions, std::int64_t header);
  void continue_draft();
  /// Returns true when the response has all its events.
  bool add_slice(Drafting& job);
  /// Asks the store for the next previous values of a response.
  void load_values(const Drafting& job);
  bool needs_disk(const Touched& touched, std::span<const RevisionEvents> revisions);
  bool has_room_for(const Drafting& job) const;
  const base::Result<base::SharedBytes>& previous_value(const RevisionEvents& revision, std::size_t event);
  /// Releases the events of a pass.
  void end_pass();
  void send_due_progress(base::Instant now);

  const WatchHubOptions options_;
  EventLog& log_;
  EventLog::Reader reader_;
  WatchStore& store_;
  base::Random random_;

  std::unordered_map<Stream*, std::unique_ptr<Stream>> streams_;
  std::map<base::Instant, std::vector<Stream*>> progress_due_;
  std::size_t watcher_count_ = 0;
  std::size_t gone_ = 0;  ///< the number of removed watchers since the reader's filter was made
  std::uint64_t events_sent_ = 0;

  /// All events up to this revision have been compared with the synced watchers.
  std::int64_t cursor_;
  std::uint64_t epoch_ = 0;
  WatcherSet synced_;
  /// Watchers behind the cursor whose streams have room.
  std::unique_ptr<CatchUpQueue> lagging_;
  /// Watchers that need revisions which the log no longer has. They stay here while the database is being read.
  std::unique_ptr<CatchUpQueue> distant_;
  std::uint64_t last_watcher_ticket_ = 0;
  /// The long responses, of which the first is being written, and the watchers for which this queue had no room.
  std::vector<Drafting> drafting_;
  std::unique_ptr<WatcherList> awaiting_draft_;
  bool loading_ = false;
  bool asked_ = false;
  std::int64_t asked_from_ = 0;
  std::uint64_t ticket_ = 0;

  // Working memory, which is reused.
  EventLog::Batch batch_;
  std::uint32_t pass_ = 0;
  std::size_t passed_over_ = 0;  ///< since end_pass(): events in the range of a watcher that did not want them
  std::vector<Touched> touched_;
  std::vector<Match> matches_;
  std::vector<Match> by_watcher_;
  std::vector<WatchEvent> delivery_;
  std::map<std::pair<std::int64_t, std::size_t>, base::Result<base::SharedBytes>> previous_;
};

}  // namespace etcdpp::mvcc
