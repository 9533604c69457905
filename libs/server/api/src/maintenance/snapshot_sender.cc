#include <etcdpp/api/maintenance/snapshot_sender.h>

#include <algorithm>
#include <condition_variable>
#include <utility>
#include <vector>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/base/human_bytes.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/proto/wire.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

namespace etcdpp::server {

namespace {

/// The size of a blob, as in etcd.
constexpr std::size_t kBlob = 32 * 1024;
/// The number of bytes that are passed to the I/O thread at a time.
constexpr std::size_t kHandedOver = 4 * kBlob;
/// The largest number of bytes on their way to the client, and the number at which more is produced.
constexpr std::size_t kHighWater = 256u << 10;
constexpr std::size_t kLowWater = kHighWater / 2;
/// The pause after each exchange::Export::kPaceBytes while the log is slow. It limits the export to 50 MB/s.
constexpr base::Duration kPause = std::chrono::milliseconds(5);
/// The time between two checks of what a client has taken.
constexpr base::Duration kLook = std::chrono::milliseconds(100);

/// An encoded SnapshotResponse.
std::string response(std::uint64_t remaining, base::BytesView blob, const std::string& version) {
  std::string out;
  out.reserve(blob.size() + version.size() + 20);
  if (remaining != 0) {
    out += '\x10';
    proto::append_varint(remaining, out);
  }
  out += '\x1a';
  proto::append_varint(blob.size(), out);
  out += blob;
  if (!version.empty()) {
    out += '\x22';
    proto::append_varint(version.size(), out);
    out += version;
  }
  return out;
}

net::Status status_after(SnapshotPlaces::Why why) {
  using Why = SnapshotPlaces::Why;
  switch (why) {
    case Why::kStalled: return {net::StatusCode::kUnavailable, "the snapshot was given up, since the client took nothing of it for 30 s"};
    case Why::kOthersWait:
      return {net::StatusCode::kUnavailable, "the snapshot was given up, since the client took nothing of it while others waited for one"};
    case Why::kTooLong: return {net::StatusCode::kUnavailable, "the snapshot was given up, since the client had not taken all of it after an hour for each 2 GiB"};
    case Why::kNoPlace: break;
  }
  return status_of(base::Error(Errc::kTooManyRequests));
}

}  // namespace

/// A call, with the data that its I/O thread and its worker share.
class SnapshotSender::Stream final : private net::Timer {
 public:
  Stream(SnapshotSender& sender, SnapshotPlaces::Id given, net::CallRef call)
      : id(given), sender_(sender), home_(call->executor()), call_(std::move(call)) {}

  const SnapshotPlaces::Id id;

  // Only the call's thread uses the following functions.

  static void open(const StreamPtr& self) {
    self->call_->set_on_writable(kLowWater, [self] {
      if (self->call_) self->note_room(0);
    });
    self->call_->set_on_cancelled([self](net::CancelReason) { self->close(); });
    self->call_->arm(*self, self->home_.now() + kLook);
  }

  // Any thread may use the following functions.

  /// The worker calls this. It waits until there is room, and then passes the messages to the call's thread. Returns
  /// false if nobody needs them any more.
  static bool send(const StreamPtr& self, std::vector<std::string> messages, std::size_t bytes) {
    {
      std::unique_lock lock(self->mutex_);
      self->changed_.wait(lock, [&]() ETCDPP_WITH_LOCK(self->mutex_) { return self->over_ || self->posted_ + self->pending_ < kHighWater; });
      if (self->over_) return false;
      self->posted_ += bytes;
    }
    self->home_.post([self, bytes, messages = std::move(messages)]() mutable {
      if (!self->call_) return;
      for (std::string& message : messages) self->call_->send_message(std::move(message));
      self->note_room(bytes);
    });
    return true;
  }
  /// Everything was sent. The stream keeps its place until the client has taken it.
  static void finish(const StreamPtr& self) {
    self->home_.post([self] {
      if (self->call_) self->call_->finish(net::StatusCode::kOk);
    });
  }
  static void abort(const StreamPtr& self, net::Status status) {
    self->set_over();
    self->home_.post([self, status = std::move(status)]() mutable {
      if (!self->call_) return;
      self->call_->abort(std::move(status));
      self->close();
    });
  }
  bool over() {
    std::lock_guard lock(mutex_);
    return over_;
  }
  /// Sleeps, unless there is nothing to wait for.
  void pause(base::Duration time) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, time, [this]() ETCDPP_WITH_LOCK(mutex_) { return over_; });
  }

 private:
  void on_timer() override {
    const base::Instant now = home_.now();
    const std::size_t pending = call_->pending_send_bytes();
    // The call is finished, and the client has taken everything or is gone.
    if (pending == 0 && call_->done()) return close();
    if (pending == 0 || pending != seen_pending_) sender_.note_taking(id, now);
    seen_pending_ = pending;
    call_->arm(*this, now + kLook);
    sender_.settle(now);
  }
  void close() {
    set_over();
    Timer::cancel();
    call_.reset();
    sender_.forget(id);  // may destroy this object
  }
  void set_over() {
    {
      std::lock_guard lock(mutex_);
      over_ = true;
    }
    changed_.notify_all();
  }
  void note_room(std::size_t handed_over) {
    {
      std::lock_guard lock(mutex_);
      posted_ -= handed_over;
      pending_ = call_->pending_send_bytes();
    }
    changed_.notify_all();
  }

  SnapshotSender& sender_;
  net::Executor& home_;
  // Only the call's thread uses this.
  net::CallRef call_;
  std::size_t seen_pending_ = 0;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t posted_ ETCDPP_GUARDED_BY(mutex_) = 0;   // passed to the call's thread, but not sent yet
  std::size_t pending_ ETCDPP_GUARDED_BY(mutex_) = 0;  // sent, but not taken by the client yet
  bool over_ ETCDPP_GUARDED_BY(mutex_) = false;
};

void SnapshotSender::start(net::CallRef call) {
  const base::Instant now = call->executor().now();
  StreamPtr stream;
  {
    std::lock_guard lock(mutex_);
    if (stopping_) return call->finish(status_of(base::Error(Errc::kStopped)));
    stream = std::make_shared<Stream>(*this, next_id_++, std::move(call));
    streams_[stream->id] = stream;
    places_.come(stream->id, now);
  }
  Stream::open(stream);
  settle(now);
}

void SnapshotSender::settle(base::Instant now) {
  std::vector<StreamPtr> begun;
  std::vector<std::pair<StreamPtr, SnapshotPlaces::Why>> ended;
  {
    std::lock_guard lock(mutex_);
    const SnapshotPlaces::Verdicts verdicts = places_.decide(now, storage_.sizes().live);
    for (const auto id : verdicts.begin) begun.push_back(streams_.at(id));
    for (const auto& [id, why] : verdicts.end) ended.emplace_back(streams_.at(id), why);
  }
  for (const auto& [stream, why] : ended) {
    net::Status status = status_after(why);
    basics_.logger.warn("a client gets no snapshot, or not all of it", {{"reason", status.message}});
    Stream::abort(stream, std::move(status));
  }
  for (const StreamPtr& stream : begun) begin(stream);
}

void SnapshotSender::note_taking(SnapshotPlaces::Id id, base::Instant now) {
  std::lock_guard lock(mutex_);
  places_.taking(id, now);
}

void SnapshotSender::forget(SnapshotPlaces::Id id) {
  StreamPtr ended;  // destroyed outside of the mutex
  std::lock_guard lock(mutex_);
  places_.leave(id);
  if (const auto at = streams_.find(id); at != streams_.end()) {
    ended = std::move(at->second);
    streams_.erase(at);
  }
}

void SnapshotSender::begin(const StreamPtr& stream) {
  // This commits first, because the snapshot covers the database, which should then have everything.
  storage_.commit([this, stream](base::Result<std::shared_ptr<const backend::Database>> database) {
    if (stream->over()) return;
    start_thread(stream, database ? exchange::Export::begin(*std::move(database)) : database.error());
  });
}

void SnapshotSender::start_thread(const StreamPtr& stream, base::Result<std::unique_ptr<exchange::Export>> exported) {
  const auto started = threads_.start([this, stream, exported = std::move(exported)]() mutable { run(stream, std::move(exported)); });
  if (started) return;
  if (started.error().code == Errc::kStopped) return Stream::abort(stream, status_of(started.error()));
  basics_.logger.warn("no snapshot is sent, since its thread could not be started; look at the limits of threads and memory of this process",
                      {{"error", started.error().message()}});
  Stream::abort(stream, {net::StatusCode::kResourceExhausted,
                         "the snapshot could not begin, since the member cannot start another thread: " + started.error().message()});
}

void SnapshotSender::stop() {
  std::vector<StreamPtr> streams;
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    for (const auto& [id, stream] : streams_) streams.push_back(stream);
  }
  for (const StreamPtr& stream : streams) Stream::abort(stream, status_of(base::Error(Errc::kStopped)));
  threads_.join();
}

void SnapshotSender::run(const StreamPtr& stream, base::Result<std::unique_ptr<exchange::Export>> exported) {
  const base::Result<> sent = exported ? send(stream, **exported) : base::Result<>(exported.error());
  exported = base::Error(Errc::kContextCanceled);  // this ends the read transaction
  if (sent) return Stream::finish(stream);
  basics_.logger.warn("failed to send database snapshot to client", {{"error", sent.error().message()}});
  basics_.failure.note_failed_read(sent.error());
  Stream::abort(stream, status_of(sent.error()));
}

base::Result<> SnapshotSender::send(const StreamPtr& stream, exchange::Export& source) {
  base::Logger& log = basics_.logger;
  const base::Instant begin = basics_.clock.now();
  LogPace log_pace;
  const auto pace = [&](std::size_t) -> base::Result<> {
    if (stream->over()) return base::Error(Errc::kContextCanceled);
    if (log_pace.is_slow(storage_.present_sync())) stream->pause(kPause);
    return {};
  };
  ETCDPP_ASSIGN(const std::uint64_t total, source.measure(pace));
  log.info("sending database snapshot to client",
           {{"total-bytes", total}, {"size", base::human_bytes(total)}, {"storage-version", source.storage_version()}});

  std::uint64_t remaining = total;
  std::string blob;
  std::vector<std::string> messages;
  std::size_t gathered = 0;
  const auto hand_over = [&]() -> base::Result<> {
    if (messages.empty()) return {};
    if (!Stream::send(stream, std::exchange(messages, {}), std::exchange(gathered, 0))) return base::Error(Errc::kContextCanceled);
    return {};
  };
  const auto end_blob = [&]() -> base::Result<> {
    remaining -= blob.size();
    gathered += blob.size();
    messages.push_back(response(remaining, blob, source.storage_version()));
    blob.clear();
    return gathered >= kHandedOver ? hand_over() : base::Result<>();
  };
  const auto sink = [&](base::BytesView bytes) -> base::Result<> {
    while (!bytes.empty()) {
      const std::size_t n = std::min(bytes.size(), kBlob - blob.size());
      blob += bytes.substr(0, n);
      bytes.remove_prefix(n);
      if (blob.size() == kBlob) ETCDPP_TRY(end_blob());
    }
    return {};
  };
  ETCDPP_ASSIGN(const auto digest, source.write(sink, pace));
  if (!blob.empty()) ETCDPP_TRY(end_blob());
  messages.push_back(response(0, {digest.data(), digest.size()}, source.storage_version()));
  gathered += digest.size();
  ETCDPP_TRY(hand_over());
  const base::Duration took = basics_.clock.now() - begin;
  basics_.metrics.database_snapshot.observe(took);
  log.info("sent database snapshot to client", {{"total-bytes", total},
                                                {"size", base::human_bytes(total)},
                                                {"took", config::go_duration(took)},
                                                {"consistent-index", source.consistent_index()}});
  return {};
}

}  // namespace etcdpp::server
