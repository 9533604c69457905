#include "snapshot_receiver.h"

#include <string>
#include <utility>

#include <etcdpp/net/timer_wheel.h>

#include "message_stream.h"
#include "piece_queue.h"

namespace etcdpp::transport {
namespace {

constexpr base::Duration kPatience = std::chrono::minutes(1);
/// The patience with a silent sender while another one wants to send.
constexpr base::Duration kContestedPatience = std::chrono::seconds(2);
/// The beginnings of etcd's texts.
constexpr std::string_view kNotSaved = "failed to save KV snapshot";
constexpr std::string_view kNotProcessed = "failed to process raft message";

}  // namespace

/// One database that arrives. It belongs to the I/O thread, except the queue.
class SnapshotReceiver::Arrival final : private net::Timer {
 public:
  Arrival(SnapshotReceiver& receiver, net::HttpExchangePtr exchange, DatabaseForm sent)
      : form(sent), context_(*receiver.context_), receiver_(receiver), exchange_(std::move(exchange)) {}

  bool take(base::BytesView bytes, const std::shared_ptr<Arrival>& self) {
    if (!exchange_) return true;  // It was answered before its end, and the rest is worth nothing.
    if (!begun_) {
      base::Result<std::optional<raft::Message>> message = decoder_.feed(bytes);
      if (!message) return refuse(400, "failed to decode raft message (" + message.error().message() + ")");
      if (!*message) return true;
      if (!begin(std::move(**message), self)) return true;
      bytes = decoder_.rest();
    }
    received_ += bytes.size();
    const bool more = database.push(bytes);
    if (more) await_sender();
    else cancel();
    return more;
  }

  void end() {
    cancel();
    complete_ = true;
    if (begun_) database.end();
    else refuse(400, "failed to decode raft message (unexpected EOF)");
  }
  /// The sender has gone, or this member stops.
  void break_off() {
    cancel();
    database.break_off();
    exchange_.reset();
  }
  bool complete() const { return complete_; }
  void resume() {
    if (!exchange_ || complete_) return;
    await_sender();
    exchange_->resume_upload();
  }

  /// The member has taken the snapshot, or not. `failed` is the beginning of the text for the latter.
  void answer(const base::Result<>& result, std::string_view failed) {
    const base::Duration duration = context_.thread.now() - began_at_;
    change([&](PeerNumbers& numbers) {
      SnapshotNumbers& snapshots = numbers.snapshots_received;
      if (snapshots.underway > 0) --snapshots.underway;  // the sender may have been a stranger at first
      ++(result ? snapshots.succeeded : snapshots.failed);
      if (result) snapshots.durations.add(duration, SnapshotNumbers::kFirstBucket);
      numbers.received_bytes += received_;
    });
    if (result) {
      context_.logger.info("received and saved database snapshot", {{"remote-snapshot-sender-id", base::hex(from_)}, {"bytes", received_}});
    } else {
      context_.logger.warn("failed to receive database snapshot", {{"remote-snapshot-sender-id", base::hex(from_)}, {"error", result.error().message()}});
    }
    cancel();
    if (!exchange_) return;
    if (!result) {
      refuse(500, std::string(failed) + " (" + result.error().message() + ")");
      return;
    }
    exchange_->respond({204, identify(context_.options), {}, {}});
    exchange_.reset();
  }

  const DatabaseForm form;
  PieceQueue database;

 private:
  void await_sender() {
    awaited_since_ = context_.thread.now();
    context_.thread.arm(*this, awaited_since_ + kPatience);
  }
  void on_timer() override { give_up("the sender has stopped sending"); }
  void give_up(const std::string& why) {
    database.break_off();
    refuse(500, std::string(kNotSaved) + " (" + why + ")");
  }
  /// A leader whose machine fails does not close its connection. The next leader must not wait for it, because the cluster may need
  /// this member for its majority. Its next attempt finds the place free.
  void yield_if_silent() {
    if (armed() && context_.thread.now() - awaited_since_ >= kContestedPatience) give_up("the sender has stopped sending, and another one waits");
  }

  bool begin(raft::Message message, const std::shared_ptr<Arrival>& self) {
    from_ = message.from;
    if (message.type != raft::MessageType::kSnap || !message.snapshot) return !refuse(400, "wrong raft message type");
    if (message.to != context_.options.id) return !refuse(500, "failed to process raft message (" + base::Error(Errc::kWrongRecipient).message() + ")");
    if (context_.member.is_removed(message.from)) return !refuse(500, "failed to process raft message (" + base::Error(Errc::kRemovedSender).message() + ")");
    if (receiver_.arriving_) receiver_.arriving_->yield_if_silent();
    if (receiver_.arriving_ || receiver_.stopped_) return !refuse(500, "failed to save KV snapshot (" + base::Error(Errc::kSnapshotUnderway).message() + ")");
    begun_ = true;
    began_at_ = context_.thread.now();
    change([](PeerNumbers& numbers) { ++numbers.snapshots_received.underway; });
    receiver_.arriving_ = self;
    receiver_.store(self, std::move(message));
    return true;
  }

  /// Always returns true, because the connection can go on.
  bool refuse(unsigned status, const std::string& text) {
    // answer() counts those that have begun.
    if (exchange_ && !begun_) change([](PeerNumbers& numbers) { ++numbers.snapshots_received.failed; });
    net::HttpResponse response = net::HttpResponse::text(status, text + "\n");
    for (auto& header : identify(context_.options)) response.headers.push_back(std::move(header));
    cancel();
    if (exchange_) exchange_->respond(std::move(response));
    exchange_.reset();
    return true;
  }

  template <typename Change>
  void change(Change what) {
    context_.ledger.change(from_, what);
  }

  Context& context_;
  SnapshotReceiver& receiver_;
  net::HttpExchangePtr exchange_;  // until the answer
  FirstMessageDecoder decoder_{kLargestSnapshotMessage};
  bool begun_ = false;     // the message has arrived, and the member stores what follows
  bool complete_ = false;  // the whole body has arrived
  raft::NodeId from_ = raft::kNone;
  std::uint64_t received_ = 0;
  base::Instant began_at_{};
  base::Instant awaited_since_{};  // the timer is armed while it is the turn of the sender
};

/// The connection's side of an arrival, which ends with the connection.
class SnapshotReceiver::Upload final : public net::HttpUpload {
 public:
  explicit Upload(std::shared_ptr<Arrival> arrival) : arrival_(std::move(arrival)) {}
  ~Upload() override {
    if (!arrival_->complete()) arrival_->break_off();
  }
  bool on_piece(std::string_view bytes) override { return arrival_->take(bytes, arrival_); }
  void on_end() override { arrival_->end(); }

 private:
  const std::shared_ptr<Arrival> arrival_;
};

/// Brings the result back to the I/O thread. If the member forgets it, the sender gets an error.
class SnapshotReceiver::Verdict {
 public:
  Verdict(SnapshotReceiver& receiver, std::shared_ptr<Arrival> arrival) : context_(receiver.context_), receiver_(receiver), arrival_(std::move(arrival)) {}
  Verdict(const Verdict&) = delete;
  Verdict& operator=(const Verdict&) = delete;
  ~Verdict() { give(base::Error(Errc::kAborted), kNotProcessed); }

  const std::shared_ptr<Arrival>& arrival() const { return arrival_; }
  /// Only the first one counts.
  void give(base::Result<> result, std::string_view failed) {
    if (!arrival_) return;
    // After the stop of the transport, the task never runs, and the receiver may be gone.
    context_->post([&receiver = receiver_, arrival = std::move(arrival_), result = std::move(result), failed] {
      arrival->answer(result, failed);
      receiver.arriving_.reset();
    });
  }

 private:
  const std::shared_ptr<Context> context_;
  SnapshotReceiver& receiver_;
  std::shared_ptr<Arrival> arrival_;
};

std::unique_ptr<net::HttpUpload> SnapshotReceiver::receive(net::HttpExchangePtr exchange, DatabaseForm form) {
  return std::make_unique<Upload>(std::make_shared<Arrival>(*this, std::move(exchange), form));
}

void SnapshotReceiver::stop() {
  stopped_ = true;
  if (arriving_) arriving_->break_off();
  arriving_.reset();
}

void SnapshotReceiver::store(const std::shared_ptr<Arrival>& arrival, raft::Message message) {
  auto verdict = std::make_unique<Verdict>(*this, arrival);
  worker_.start([this, arrival = arrival.get(), message = std::move(message), verdict = std::move(verdict)]() mutable {
    PieceQueue& database = arrival->database;
    const std::shared_ptr<Arrival> kept = verdict->arrival();
    base::Result<std::unique_ptr<IncomingSnapshot>> snapshot = context_->member.begin_snapshot(std::move(message), kept->form);
    base::Result<> stored;
    if (!snapshot) stored = std::move(snapshot.error());
    while (stored) {
      const std::optional<base::SharedBytes> piece = database.take_waiting();
      if (!piece) break;
      stored = (*snapshot)->write(piece->view());
      if (database.has_room_again()) context_->post([kept] { kept->resume(); });
    }
    if (stored && database.broken()) stored = base::Error(Errc::kAborted);
    if (!stored) {
      database.break_off();
      snapshot = base::Error(Errc::kAborted);  // removes what was stored, before another one can begin
      return verdict->give(std::move(stored), kNotSaved);
    }
    (*snapshot)->finish([verdict = std::move(verdict)](base::Result<> result) { verdict->give(std::move(result), kNotProcessed); });
  });
}

}  // namespace etcdpp::transport
