#pragma once

#include <memory>
#include <vector>

#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/member_tls/ports.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/listener.h>

namespace etcdpp::server {

/// Serves the early metrics (kEarlyMetrics) of a member that cannot start on its files and waits for a donor. Without
/// them, `etcdppctl status` could not tell it from one that hangs. All other requests wait, as during any start.
///
/// It binds the ports itself, and logs a failure to do so. Threads: one owner.
class WaitingPage {
 public:
  WaitingPage(const RepairOptions& options, const RepairPlan& plan, const std::vector<Port>& ports,
              const net::Limits& limits);
  WaitingPage(const WaitingPage&) = delete;
  WaitingPage& operator=(const WaitingPage&) = delete;
  ~WaitingPage();

 private:
  net::GrpcServer grpc_;
  net::HttpServer http_;
  net::IoThreads io_;
  std::vector<std::unique_ptr<net::Listener>> listeners_;
};

}  // namespace etcdpp::server
