#include "long_reply.h"

#include <chrono>
#include <utility>

#include <etcdpp/api/call/status_map.h>
#include <etcdpp/api/kv/row_producer.h>
#include <etcdpp/api/usage/waits.h>
#include <etcdpp/base/wire_texts.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/failure.h>

#include "read_job.h"

namespace etcdpp::server {

namespace {

/// The number of keys per slice of the `reader` thread, if rows may have to be read too. This takes about a
/// millisecond.
constexpr std::size_t kKeysPerReaderSlice = 1'000;
constexpr base::Duration kLookInterval = std::chrono::seconds(1);
/// If a client needs more than this many intervals to read its list, it blocks others.
constexpr std::size_t kMostIntervals = 30;

}  // namespace

/// Belongs to the message that it produces, in the call's thread.
class LongReply::Producer final : public RowProducer {
 public:
  /// Produces `bytes` bytes after `first`.
  Producer(std::shared_ptr<LongReply> reply, net::IoThread& thread, std::string first, std::int64_t bytes)
      : RowProducer(reply->shared_.rows(), *reply->call_, Answer::kWhole, {reply->answer_->pinned_revision(), bytes}, std::move(first), {}),
        reply_(std::move(reply)),
        look_(*reply_, thread) {}
  ~Producer() override { reply_->end(); }

 private:
  /// Checks from time to time whether the list blocks others.
  class Look final : private net::Timer {
   public:
    Look(LongReply& reply, net::IoThread& thread) : reply_(reply), thread_(thread) { thread_.arm(*this, thread_.now() + kLookInterval); }

   private:
    void on_timer() override {
      reply_.trim_idle_list();
      thread_.arm(*this, thread_.now() + kLookInterval);
    }
    LongReply& reply_;
    net::IoThread& thread_;
  };

  bool rows_left() const override { return !reply_->answer_->done(); }
  base::Result<> append_rows(const mvcc::RangeReader& reader, std::size_t, std::string& out) override { return reply_->append(reader, out); }
  // While a list is being chosen, the answer belongs to the reader thread.
  bool waits_for_disk() const override { return !reply_->choosing_ && reply_->answer_->waits_for_disk(); }
  void release_pin() override {}  // the answer has already released it
  net::Status explain(net::Status cause) const override { return reply_->explain(std::move(cause)); }

  const std::shared_ptr<LongReply> reply_;
  Look look_;
};

LongReply::LongReply(RangeShared& shared, net::GrpcCall& call, std::uint64_t keys, How how)
    : shared_(shared),
      home_(call.executor()),
      call_(call.ref()),
      how_(std::move(how)),
      connection_(call.connection_id()),
      keys_(keys),
      late_at_(how_.applied ? base::Instant::max() : late_time(call, keys)) {}

void LongReply::start(RangeShared& shared, net::GrpcCall& call, UnreadAnswer unread, How how) {
  const std::uint64_t keys = estimate_keys(*shared.storage.views().current(), unread);
  const std::shared_ptr<LongReply> reply(new LongReply(shared, call, keys, std::move(how)));
  reply->answer_.emplace(std::move(unread));
  reply->begin();
}

void LongReply::start(RangeShared& shared, net::GrpcCall& call, Plan plan, std::uint64_t keys, How how) {
  const std::shared_ptr<LongReply> reply(new LongReply(shared, call, keys, std::move(how)));
  reply->plan_ = std::move(plan);
  reply->begin();
}

void LongReply::begin() {
  cancelled = call_->done();
  call_->set_on_cancelled([self = shared_from_this()](net::CancelReason) { self->cancelled = true; });
  enqueue();
}

void LongReply::enqueue() {
  in_memory_lane_ = lacks_memory_;
  shared_.readers.submit({.read = shared_from_this(), .connection = connection_, .keys = keys_, .needs_memory = in_memory_lane_, .late_at = late_at_});
}

bool LongReply::run_slice() {
  if (lacks_memory_) {
    wait_for_memory();
    return true;
  }
  const auto next = step();
  if (next && *next == Next::kAgain) return true;
  if (next && *next == Next::kMemory) {
    // Holding the memory of the previous list while waiting for more could deadlock.
    share_ = {};
    lacks_memory_ = true;
    if (in_memory_lane_) return true;
    enqueue();
    return false;
  }
  return_home(next ? base::Result<>() : base::Result<>(next.error()));
  return false;
}

void LongReply::on_dropped() { return_home(base::Error(cancelled ? Errc::kContextCanceled : Errc::kStopped)); }

void LongReply::wait_for_memory() {
  lacks_memory_ = false;
  paused = true;
  shared_.budget.acquire(answer_->list_memory(), [self = shared_from_this()](MemoryBudget::Share share) {
    self->share_ = std::move(share);
    self->answer_->allow_list();
    self->shared_.readers.resume(*self);
  });
}

void LongReply::return_home(base::Result<> outcome) {
  home_.post([self = shared_from_this(), result = std::move(outcome)] { self->ready(result); });
}

base::Result<LongReply::Next> LongReply::step() {
  const auto reader = mvcc::RangeReader::open(shared_.storage.views());
  if (!reader && reader.error().code == backend::Errc::kTooManyReaders) return Next::kAgain;
  if (!reader) return reader.error();
  if (!answer_) {
    ETCDPP_ASSIGN(std::optional<UnreadAnswer> unread, plan_(*reader, kKeysPerReaderSlice));
    if (!unread) return Next::kAgain;
    answer_.emplace(*std::move(unread));
    return Next::kAgain;
  }
  if (!measured_) {
    ETCDPP_ASSIGN(const LongAnswer::Measured measured, answer_->measure(*reader, kKeysPerReaderSlice));
    if (measured == LongAnswer::Measured::kWantsMemory) return Next::kMemory;
    share_.shrink(answer_->list_memory());
    if (measured == LongAnswer::Measured::kSome) return Next::kAgain;
    measured_ = true;
  }
  if (answer_->list_pending()) {
    ETCDPP_ASSIGN(const bool chosen, answer_->choose(*reader, kKeysPerReaderSlice));
    if (!chosen) return Next::kAgain;
    share_.shrink(answer_->list_memory());
  }
  return Next::kReady;
}

void LongReply::ready(const base::Result<>& outcome) {
  choosing_ = false;
  if (!call_) return;
  if (waited > base::Duration::zero()) count_wait(*call_, std::exchange(waited, base::Duration::zero()));
  if (outcome && !sending_) return send();
  if (outcome) {
    rows_at_last_look_ = answer_->listed_rows();
  } else {
    shared_.basics.failure.note_failed_read(outcome.error());
    if (!sending_) return refuse(status_of(outcome.error()));
    failed_ = outcome.error();  // the message has begun, so its producer reports the error
  }
  call_->resume_producer();
}

// A client must not repeat a request that was applied.
net::Status LongReply::explain(net::Status cause) const {
  if (!how_.applied) return cause;
  if (cause.message.contains(base::wire_texts::kCorruptRead)) return status_of(answer_is_unreadable(answer_->revision()));
  return {net::StatusCode::kResourceExhausted,
          "etcdserver: the request was applied at revision " + std::to_string(answer_->revision()) + ", but its answer cannot be sent: " + cause.message};
}

void LongReply::refuse(net::Status status) {
  how_.count(false);
  call_->finish(explain(std::move(status)));
  end();
}

void LongReply::send() {
  std::string header, first;
  how_.header(answer_->revision(), header);
  std::uint64_t length = answer_->length(std::move(header));
  if (length > kLargestMessage) return refuse(too_large(length));
  if (how_.as_chunk) {
    first = chunk_frame(length);
    length += first.size();
  }
  answer_->prefetch_rows();
  const auto reader = mvcc::RangeReader::open(shared_.storage.views());
  const auto begun = reader ? append(*reader, first) : base::Result<>(reader.error());
  if (!begun) return ready(begun);
  how_.count(true);
  call_->set_item_count(answer_->item_count());
  if (answer_->done()) {
    call_->reply(std::move(first));
    return end();
  }
  sending_ = true;
  // While a list is being chosen, it belongs to the reader thread.
  if (!choosing_) rows_at_last_look_ = answer_->listed_rows();
  const std::uint64_t behind = length - first.size();
  call_->send_large(length, std::make_unique<Producer>(shared_from_this(), *shared_.threads.at(&home_), std::move(first), static_cast<std::int64_t>(behind)));
  if (call_) call_->finish(net::StatusCode::kOk);
}

base::Result<> LongReply::append(const mvcc::RangeReader& reader, std::string& out) {
  if (failed_) return *failed_;
  if (choosing_) return {};
  ETCDPP_TRY(answer_->append(reader, out));
  if (!answer_->wants_list()) {
    share_.shrink(answer_->list_memory());
    return {};
  }
  share_ = {};
  choosing_ = true;
  lacks_memory_ = answer_->list_memory() != 0;
  late_at_ = base::Instant::max();  // most of the work is done, so it should not be wasted
  enqueue();
  return {};
}

void LongReply::trim_idle_list() {
  if (choosing_ || answer_->list_memory() == 0) return;
  const std::size_t rows = answer_->listed_rows();
  const std::size_t taken = std::exchange(rows_at_last_look_, rows) - rows;
  if (taken * kMostIntervals >= rows || !shared_.budget.wanted()) return;
  answer_->trim_list();
  share_.shrink(answer_->list_memory());
}

void LongReply::end() {
  cancelled = true;
  call_.reset();
}

net::Status too_large(std::uint64_t length) {
  return {net::StatusCode::kResourceExhausted,
          "grpc: trying to send message larger than max (" + std::to_string(length) + " vs. " + std::to_string(kLargestMessage) + ")"};
}

}  // namespace etcdpp::server
