#include <etcdpp/tracing/tracer.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <future>
#include <iterator>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/guarded.h>
#include <etcdpp/base/random.h>
#include <etcdpp/net/grpc_client.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/io_thread.h>

#include "otlp.h"
#include "trace_parent.h"

namespace etcdpp::tracing {

namespace {

constexpr base::Duration kExportInterval = std::chrono::seconds(1);
constexpr base::Duration kExportPatience = std::chrono::seconds(10);
constexpr base::Duration kLastExportPatience = std::chrono::seconds(1);
constexpr base::Duration kBetweenWarnings = std::chrono::minutes(1);
constexpr int kAttempts = 3;

}  // namespace

/// The queue of spans, and the thread that empties it.
class Tracer::Exporter final : private net::Timer {
 public:
  Exporter(const Options& options, const base::Clock& clock, base::Logger& logger)
      : address_(options.address),
        resource_(encode_resource(options.service_name, options.instance_id)),
        logger_(logger),
        io_(1, clock, "tracing"),
        client_(io_[0], {address_.starts_with("unix://") ? address_ : "http://" + address_}, {}) {
    io_[0].post([this] { on_timer(); });
    io_.start();
  }

  ~Exporter() override {
    io_[0].post([this] {
      closing_ = true;
      send_next();
    });
    emptied_.get_future().wait_for(kLastExportPatience);
    io_.stop();
    Timer::cancel();
  }
  Exporter(const Exporter&) = delete;
  Exporter& operator=(const Exporter&) = delete;

  /// Any thread.
  void add(std::string span) {
    {
      const std::lock_guard lock(mutex_);
      if (waiting_.size() == kMostWaiting) {
        ++dropped_;
        return;
      }
      waiting_.push_back(std::move(span));
      if (waiting_.size() != kBatch) return;
    }
    io_[0].post([this] {
      if (attempts_ == 0) send_next();
    });
  }

 private:
  void on_timer() override {
    io_[0].arm(*this, io_[0].now() + kExportInterval);
    send_next();
    warn_of_losses();
  }

  void send_next() {
    if (call_) return;
    if (batch_.empty()) {
      const std::lock_guard lock(mutex_);
      const auto end = waiting_.begin() + std::min<std::ptrdiff_t>(kBatch, std::ssize(waiting_));
      batch_.assign(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
      waiting_.erase(waiting_.begin(), end);
    }
    if (batch_.empty()) return end_if_closing();
    call_ = client_.call({.path = std::string(kExportMethod), .deadline = io_[0].now() + kExportPatience},
                         encode_export(resource_, batch_), [this](const net::GrpcClient::Answer& answer) {
                           on_answer(answer ? net::Status{} : answer.error());
                         });
  }

  void on_answer(const net::Status& status) {
    call_.reset();
    const bool was_full = batch_.size() == kBatch;
    if (!status.ok()) {
      last_failure_ = std::string(net::status_code_name(status.code)) + ": " + status.message;
      end_if_closing();
      if (status.code == net::StatusCode::kUnavailable && ++attempts_ < kAttempts) return;
      const std::lock_guard lock(mutex_);
      dropped_ += batch_.size();
    }
    batch_.clear();
    attempts_ = 0;
    if (status.ok() && (was_full || closing_)) send_next();
  }

  void end_if_closing() {
    if (std::exchange(closing_, false)) emptied_.set_value();
  }

  void warn_of_losses() {
    if (io_[0].now() < next_warning_) return;
    std::uint64_t dropped = 0;
    {
      const std::lock_guard lock(mutex_);
      dropped = std::exchange(dropped_, 0);
    }
    if (dropped == 0) return;
    next_warning_ = io_[0].now() + kBetweenWarnings;
    logger_.warn("spans were dropped; check the collector at --distributed-tracing-address, or lower the sampling rate",
                 {{"address", address_},
                  {"spans", dropped},
                  {"error", last_failure_.empty() ? "the collector is too slow" : last_failure_}});
    last_failure_.clear();
  }

  const std::string address_;
  const std::string resource_;
  base::Logger& logger_;
  std::mutex mutex_;
  std::deque<std::string> waiting_ ETCDPP_GUARDED_BY(mutex_);
  std::uint64_t dropped_ ETCDPP_GUARDED_BY(mutex_) = 0;
  std::promise<void> emptied_;
  net::IoThreads io_;

  // The following members belong to the thread.
  net::GrpcClient client_;
  std::unique_ptr<net::GrpcClientCall> call_;
  std::vector<std::string> batch_;
  int attempts_ = 0;  // failed ones, with this batch
  bool closing_ = false;
  std::string last_failure_;
  base::Instant next_warning_{};
};

Tracer::Tracer(const Options& options, const base::Clock& clock, base::Logger& logger)
    : clock_(clock),
      samples_per_million_(options.samples_per_million),
      exporter_(std::make_unique<Exporter>(options, clock, logger)) {}

Tracer::~Tracer() = default;

void Tracer::record(const net::GrpcCall& call, const net::Status& status) {
  thread_local base::Random random(base::random_seed());
  const std::optional<TraceParent> parent = parse_trace_parent(call.metadata("traceparent"));
  if (parent ? !parent->sampled : random.below(1'000'000) >= samples_per_million_) return;

  const base::Duration end = std::chrono::system_clock::now().time_since_epoch();
  const base::Duration start = end - (clock_.now() - call.started_at());
  Span span{.trace_state = call.metadata("tracestate"),
            .method = std::string_view(call.method().path).substr(1),
            .client = call.peer(),
            .start_unix_nanoseconds = static_cast<std::uint64_t>(start.count()),
            .end_unix_nanoseconds = static_cast<std::uint64_t>(end.count()),
            .code = status.code,
            .message = status.message};
  // An id must not be zero.
  base::put_be64(span.id.data(), random.next() | 1U);
  if (parent) {
    span.trace = parent->trace;
    span.parent = parent->span;
  } else {
    base::put_be64(span.trace.data(), random.next() | 1U);
    base::put_be64(span.trace.data() + 8, random.next());
  }
  exporter_->add(encode_span(span));
}

}  // namespace etcdpp::tracing
