#include "witnessed_call.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace etcdpp::server {
namespace {

constexpr std::size_t kWitnessedBytes = 64;
/// A client that does not read must not hold back the line about its write.
constexpr base::Duration kWaitForAnswerBytes = std::chrono::seconds(1);

class WitnessedCall final : public net::GrpcCall, private net::Timer {
 public:
  WitnessedCall(net::CallRef call, bool wants_answer, OnOutcome on_outcome)
      : call_(std::move(call)), on_outcome_(std::move(on_outcome)), wants_answer_(wants_answer) {}

  void send_message(std::string message) override {
    note_whole(message);
    call_->send_message(std::move(message));
  }
  void send_message(std::string head, std::vector<net::SharedPiece> tail) override {
    note_whole(head);
    call_->send_message(std::move(head), std::move(tail));
  }
  void send_large(std::uint64_t length, std::unique_ptr<net::MessageProducer> producer) override {
    awaits_producer_ = awaits_producer_ || std::exchange(wants_answer_, false);
    call_->send_large(length, std::make_unique<Producer>(*this, std::move(producer)));
  }
  void finish(net::StatusCode code, std::string_view message) override {
    note_end({code, std::string(message)});
    call_->finish(code, message);
  }
  void abort(net::Status status) override {
    const net::CallRef keep = ref();
    note_end(status);
    call_->abort(std::move(status));
  }

  const net::GrpcMethod& method() const override { return call_->method(); }
  std::string_view metadata(std::string_view key) const override { return call_->metadata(key); }
  void visit_metadata(const std::function<void(std::string_view, std::string_view)>& visit) const override {
    call_->visit_metadata(visit);
  }
  std::string_view peer() const override { return call_->peer(); }
  std::uint64_t connection_id() const override { return call_->connection_id(); }
  const net::TlsPeer* tls_peer() const override { return call_->tls_peer(); }
  const net::TlsPeer* connection_tls() const override { return call_->connection_tls(); }
  std::optional<base::Instant> deadline() const override { return call_->deadline(); }
  base::Instant started_at() const override { return call_->started_at(); }
  net::Executor& executor() const override { return call_->executor(); }
  void set_item_count(std::int64_t count) override { call_->set_item_count(count); }
  void resume_producer() override { call_->resume_producer(); }
  bool done() const override { return call_->done(); }
  bool cancelled() const override { return call_->cancelled(); }
  void set_on_cancelled(std::move_only_function<void(net::CancelReason)> callback) override {
    call_->set_on_cancelled(std::move(callback));
  }
  std::size_t pending_send_bytes() const override { return call_->pending_send_bytes(); }
  void set_on_writable(std::size_t low_water, std::move_only_function<void()> callback) override {
    call_->set_on_writable(low_water, std::move(callback));
  }
  void pause_receiving(bool paused) override { call_->pause_receiving(paused); }
  void set_queued(bool queued) override { call_->set_queued(queued); }
  void arm(net::Timer& timer, base::Instant due) override { call_->arm(timer, due); }

 private:
  /// Sees the first bytes of a long answer. It keeps the witnessed call alive, because the service's producer uses it.
  class Producer final : public net::MessageProducer {
   public:
    Producer(WitnessedCall& call, std::unique_ptr<net::MessageProducer> producer)
        : call_(call), keep_(call), producer_(std::move(producer)) {}

    std::expected<std::size_t, net::Status> produce(char* out, std::size_t room) override {
      auto made = producer_->produce(out, room);
      if (made) call_.note_piece({out, *made});
      return made;
    }
    std::size_t held_bytes() const override { return producer_->held_bytes(); }

   private:
    WitnessedCall& call_;
    net::CallRef keep_;
    std::unique_ptr<net::MessageProducer> producer_;
  };

  ~WitnessedCall() override = default;

  void note_whole(std::string_view message) {
    if (std::exchange(wants_answer_, false)) answer_ = message.substr(0, kWitnessedBytes);
  }
  void note_piece(std::string_view piece) {
    if (!awaits_producer_) return;
    answer_ += piece.substr(0, kWitnessedBytes - answer_.size());
    awaits_producer_ = answer_.size() < kWitnessedBytes;
    if (!awaits_producer_ && status_) report();
  }
  void note_end(net::Status status) {
    if (status_) return;
    status_ = std::move(status);
    if (!awaits_producer_) return report();
    call_->arm(*this, executor().now() + kWaitForAnswerBytes);
  }
  void on_timer() override { report(); }
  void report() {
    if (OnOutcome on_outcome = std::exchange(on_outcome_, nullptr)) on_outcome(*status_, answer_);
  }

  void on_unreferenced() override {
    if (!status_) status_ = net::Status{net::StatusCode::kCancelled, "context canceled"};
    report();
    // One of its functions may be running.
    if (std::exchange(destroying_, true)) return;
    executor().post([this] {
      destroying_ = false;
      if (!referenced()) delete this;
    });
  }

  net::CallRef call_;
  OnOutcome on_outcome_;
  std::optional<net::Status> status_;
  std::string answer_;
  bool wants_answer_;
  bool awaits_producer_ = false;
  bool destroying_ = false;
};

}  // namespace

net::CallRef witness(net::CallRef call, bool wants_answer, OnOutcome on_outcome) {
  return (new WitnessedCall(std::move(call), wants_answer, std::move(on_outcome)))->ref();
}

}  // namespace etcdpp::server
