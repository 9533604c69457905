#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/net/grpc_server.h>

#include "client_stream.h"
#include "member_testing.h"

namespace etcdpp::proxy {

/// The Watch call of a client. It compares all that it gets with the member's history.
class CheckingClient final : public net::GrpcCall {
 public:
  static constexpr std::size_t kMaxWatches = 3;
  struct Watch {
    std::string key;
    std::int64_t from = 0;  ///< it has got all events before this revision
    bool notify = false;
  };

  CheckingClient(net::IoThread& thread, const ModelMember& member, std::shared_ptr<UpstreamStream> upstream_stream)
      : thread_(thread), member_(member), stream_(std::make_unique<ClientStream>(*this, std::move(upstream_stream))) {}

  void create(const Watch& watch) {
    if (done() || creating_ || paused_ || watches.size() == kMaxWatches) return;
    creating_ = watch;
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(watch.key);
    request.mutable_create_request()->set_start_revision(watch.from);
    request.mutable_create_request()->set_progress_notify(watch.notify);
    stream_->on_message(request.SerializeAsString());
  }
  void cancel_oldest() {
    if (done() || paused_ || watches.empty()) return;
    etcdserverpb::WatchRequest request;
    request.mutable_cancel_request()->set_watch_id(watches.begin()->first);
    watches.erase(watches.begin());
    stream_->on_message(request.SerializeAsString());
  }
  void request_progress() {
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    if (!done() && !paused_) stream_->on_message(request.SerializeAsString());
  }
  /// A slow client reads nothing.
  void set_slow(bool now) {
    taken_while_slow_ = now ? taken_while_slow_ : 0;
    if (std::exchange(slow_, now) && !now && !done()) on_writable_();
  }
  bool slow() const { return slow_; }
  bool creating() const { return creating_.has_value(); }
  void leave() {
    if (!status) status.emplace();
    watches.clear();
    stream_.reset();
  }

  /// The revision of the next event that the watcher must get, or a future one.
  std::int64_t awaited(const Watch& watch) const {
    std::int64_t revision = watch.from;
    while (revision < std::ssize(member_.history) && member_.at(revision).key != watch.key) ++revision;
    return revision;
  }

  std::map<std::int64_t, Watch> watches;
  std::int64_t progress = 0;
  int events = 0;
  int compacted = 0;  ///< watchers that have ended
  std::optional<net::Status> status;

  bool done() const override { return status.has_value(); }

 private:
  void send_message(std::string message) override {
    if (done()) return;
    etcdserverpb::WatchResponse response;
    REQUIRE(response.ParseFromString(message));
    const std::int64_t revision = response.header().revision();
    if (response.created()) return on_created(response);
    if (response.canceled() && response.compact_revision() == 0) return;
    if (response.watch_id() == -1) {
      for (const auto& [id, watch] : watches) REQUIRE((member_.hasty || awaited(watch) > revision));
      progress = revision;
      return;
    }
    REQUIRE(watches.contains(response.watch_id()));
    Watch& watch = watches.at(response.watch_id());
    if (response.canceled()) {
      REQUIRE(watch.from < response.compact_revision());
      watches.erase(response.watch_id());
      ++compacted;
    } else if (response.events().empty()) {
      REQUIRE((watch.notify && awaited(watch) > revision));
    } else {
      on_events(watch, response);
    }
  }
  void on_created(const etcdserverpb::WatchResponse& response) {
    REQUIRE(creating_);
    REQUIRE((!response.canceled() || member_.tokens_expired));
    if (creating_->from == 0) creating_->from = response.header().revision() + 1;
    if (!response.canceled()) REQUIRE(watches.emplace(response.watch_id(), *creating_).second);
    creating_.reset();
  }
  void on_events(Watch& watch, const etcdserverpb::WatchResponse& response) {
    // One response of the member may still come, for each of the client's watchers.
    if (slow_) REQUIRE(++taken_while_slow_ <= kMaxWatches);
    for (auto event = response.events().begin(); event != response.events().end();) {
      const std::int64_t revision = awaited(watch);
      REQUIRE(revision < std::ssize(member_.history));
      for (std::int64_t i = 0; i < member_.at(revision).events; ++i, ++event, ++events) {
        REQUIRE(event != response.events().end());
        REQUIRE(event->kv().mod_revision() == revision);
        REQUIRE(event->kv().version() == i);
      }
      watch.from = revision + 1;
    }
  }
  void send_message(std::string head, std::vector<net::SharedPiece> tail) override {
    for (const net::SharedPiece& piece : tail) head += piece.view();
    send_message(std::move(head));
  }
  void finish(net::StatusCode code, std::string_view message) override {
    if (!status) status = net::Status{code, std::string(message)};
  }
  std::size_t pending_send_bytes() const override { return slow_ ? 2 * ClientStream::kMaxUnsentBytes : 0; }
  void set_on_writable(std::size_t, std::move_only_function<void()> callback) override {
    on_writable_ = std::move(callback);
  }
  void pause_receiving(bool paused) override { paused_ = paused; }
  net::Executor& executor() const override { return thread_; }

  // A Watch stream needs none of these.
  const net::GrpcMethod& method() const override { return method_; }
  std::string_view metadata(std::string_view) const override { return {}; }
  void visit_metadata(const std::function<void(std::string_view, std::string_view)>&) const override {}
  std::string_view peer() const override { return {}; }
  std::optional<base::Instant> deadline() const override { return {}; }
  base::Instant started_at() const override { return {}; }
  void send_large(std::uint64_t, std::unique_ptr<net::MessageProducer>) override {}
  void resume_producer() override {}
  void abort(net::Status) override {}
  bool cancelled() const override { return false; }
  void set_on_cancelled(std::move_only_function<void(net::CancelReason)>) override {}
  void arm(net::Timer&, base::Instant) override {}
  void on_unreferenced() override {}

  net::IoThread& thread_;
  const ModelMember& member_;
  const net::GrpcMethod method_{};
  std::optional<Watch> creating_;
  bool slow_ = false, paused_ = false;
  std::size_t taken_while_slow_ = 0;
  std::move_only_function<void()> on_writable_;
  std::unique_ptr<ClientStream> stream_;
};

}  // namespace etcdpp::proxy
