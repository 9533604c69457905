#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include <etcdpp/metrics/counter.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/net/grpc_server.h>

namespace etcdpp::server {

/// The families grpc_server_*, and the bytes received from and sent to clients.
///
/// Every method is included from the first scrape on, with every code.
///
/// Threads: the observer's functions run in the I/O threads. Each thread has its own tables, so a call costs a few
/// additions. collect() can be called from any thread. Order: create this after all methods are registered, and before
/// a listener starts.
class GrpcMetrics final : public net::GrpcObserver {
 public:
  GrpcMetrics(const net::GrpcServer& server, unsigned io_threads);

  void on_started(const net::GrpcMethod& method, unsigned io_thread) override;
  void on_handled(const net::GrpcMethod& method, net::StatusCode code, base::Duration elapsed, unsigned io_thread) override;
  void on_received(const net::GrpcMethod& method, std::size_t message_bytes, unsigned io_thread) override;
  void on_sent(const net::GrpcMethod& method, std::size_t message_bytes, unsigned io_thread) override;
  void on_stream_failed(const net::GrpcMethod& method, Direction direction) override;

  /// With `times`, this includes grpc_server_handling_seconds (--metrics extensive).
  void collect(Families& families, bool times) const;

 private:
  static constexpr std::array kBounds{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0};

  struct Method {
    OwnedCounter started, received, sent;
    std::array<OwnedCounter, net::kStatusCodes> handled;
    std::array<OwnedCounter, kBounds.size() + 1> times;
    OwnedCounter nanoseconds;
  };
  struct alignas(64) Thread {
    std::vector<Method> methods;  // indexed by GrpcMethod::index
    OwnedCounter received_bytes, sent_bytes;
  };
  /// A line of the families: a method, and the position of its counters.
  struct Row {
    std::string service, name, type;
    unsigned index = kUncounted;
  };
  static constexpr unsigned kUncounted = ~0u;

  template <typename Pick>
  std::uint64_t sum(const Row& row, Pick pick) const;

  std::vector<Thread> threads_;
  std::vector<Row> rows_;  // sorted by method, then by service
  std::array<std::atomic<std::uint64_t>, 2> watch_failures_{}, keepalive_failures_{};  // indexed by Direction
};

}  // namespace etcdpp::server
