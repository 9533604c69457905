#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string_view>
#include <unordered_map>

#include <etcdpp/net/grpc_call.h>

#include "upstream_stream.h"

namespace etcdpp::proxy {

/// The Watch stream of a client. It has the ids of the client's watchers, and writes the responses as a member would.
///
/// While the member creates a watcher, no further request is read, so responses keep the order of the requests.
/// Limits: a client with more than kMaxUnsentBytes queued gets no further events until it has read most of them. The
/// whole proxy has at most kMaxWatchers watchers.
class ClientStream final : public net::GrpcStream, private Subscriber {
 public:
  static constexpr std::size_t kMaxUnsentBytes = 1u << 20;
  static constexpr std::uint64_t kMaxWatchers = 1'000'000;

  ClientStream(net::GrpcCall& call, std::shared_ptr<UpstreamStream> upstream_stream);
  ~ClientStream() override;

  void on_message(std::string_view message) override;

 private:
  void create(etcdserverpb::WatchCreateRequest request);
  void cancel_watcher(std::int64_t id);
  void erase(Watcher& watcher);
  void send(etcdserverpb::WatchResponse response, std::int64_t id);
  /// Detaches all watchers, which proceed() then attaches to a private upstream stream.
  void leave_shared_upstream_stream();
  /// Schedules proceed(), which reads the next request and reattaches detached watchers. It must not run inside a
  /// callback of the upstream stream.
  void proceed_soon();
  void proceed();

  void on_created(Watcher& watcher, etcdserverpb::WatchResponse response) override;
  void on_events(const Watcher& watcher, const etcdserverpb::ResponseHeader& header, const EventBatch& batch,
                 std::size_t first) override;
  void on_notice(const Watcher& watcher, const etcdserverpb::WatchResponse& response) override;
  void on_ended(Watcher& watcher, const etcdserverpb::WatchResponse& response) override;
  bool congested() const override { return call_.pending_send_bytes() > kMaxUnsentBytes; }
  void on_detached(Watcher& watcher) override;
  void on_evicted() override;
  bool on_progress(const etcdserverpb::ResponseHeader& header) override;
  void fail(const net::Status& status) override { call_.finish(status); }

  net::GrpcCall& call_;
  std::shared_ptr<UpstreamStream> upstream_stream_;
  bool evicted_ = false;
  std::unique_ptr<Watcher> creating_;
  std::unordered_map<std::int64_t, std::unique_ptr<Watcher>> watchers_;
  std::set<std::int64_t> detached_;
  std::int64_t next_id_ = 0;
};

}  // namespace etcdpp::proxy
