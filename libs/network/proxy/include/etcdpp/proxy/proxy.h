#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/net/grpc_client.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::proxy {

struct Options {
  /// The URLs of the members, and how they are reached. The proxy logs to the logger of `client`.
  std::vector<std::string> endpoints{};
  net::GrpcClient::Options client{};
  /// How often the endpoints are replaced by the client URLs of the cluster's voting members. 0 means never.
  base::Duration auto_sync_interval{};
  /// A larger request is refused.
  std::size_t max_send_bytes = 1572864;
  /// A prefix that is added to every key of a request, and removed from every key of a response.
  std::string key_namespace{};

  /// Unless this is empty, MemberList answers with proxies instead of members, so that clients stay with them.
  std::string advertise_url{};
  std::string host_name{};
  /// If set, the proxy registers itself with a leased key under this prefix, and MemberList returns all proxies that
  /// are registered there.
  std::string resolver_prefix{};
  std::int64_t resolver_ttl_seconds = 0;
};

/// Statistics of watch coalescing.
struct SharingStats {
  std::uint64_t watchers = 0;           ///< of clients
  std::uint64_t upstream_watchers = 0;  ///< of the proxy, at members
  std::uint64_t saved_events = 0;       ///< events that clients got, less those that members sent
};

/// etcd's gRPC proxy, which is `etcdppd grpc-proxy`. It serves all services of etcd by calling members.
///
/// Each call is forwarded with its client's token, and nothing is cached. The cluster therefore authorizes every
/// request, and a response is as fresh as the member's. Only watches are coalesced; see
/// libs/network/proxy/src/upstream_stream.h.
///
/// Threads: everything runs in `thread`, and the listeners must use no other. Construct and destroy the proxy while
/// that thread is not running, and stop the listeners first.
class Proxy {
 public:
  Proxy(net::IoThread& thread, Options options);
  ~Proxy();

  void add_to(net::GrpcServer& grpc);
  /// Registers /health, /proxy/health, and /metrics, which has the metrics of a member.
  void add_to(net::HttpServer& http);

  SharingStats stats() const;
  /// Deregisters the proxy from Options::resolver_prefix. `done` runs within about a second, even on failure.
  void withdraw(std::move_only_function<void()> done);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace etcdpp::proxy
