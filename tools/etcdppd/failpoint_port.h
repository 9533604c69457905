#pragma once

#include <memory>
#include <string_view>

#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/listener.h>

namespace etcdpp {

/// Lets tools that were made for etcd control the failpoints (base/failpoint.h), in the HTTP protocol of gofail.
/// Anybody who reaches the port can crash the process, so only the preset `failpoints` contains this.
///
///     PUT /NAME         the body has its terms       GET /            a line "name=terms" for each failpoint
///     PUT /failpoints   "name=terms;name=terms"      GET /NAME        its terms
///     DELETE /NAME      disables it                  GET /NAME/count  how often they have applied
///
/// Threads: it has one of its own, so it answers while the others sleep.
class FailpointPort {
 public:
  /// `address` is that of the variable GOFAIL_HTTP, such as "127.0.0.1:1234" or ":1234".
  static base::Result<std::unique_ptr<FailpointPort>> open(std::string_view address);
  FailpointPort(const FailpointPort&) = delete;
  FailpointPort& operator=(const FailpointPort&) = delete;
  ~FailpointPort();

  const std::string& address() const { return listener_->address(); }

 private:
  FailpointPort() = default;

  base::SystemClock clock_;
  net::HttpServer http_;
  net::IoThreads thread_{1, clock_, "failpoints"};
  std::unique_ptr<net::Listener> listener_;
};

}  // namespace etcdpp
