#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <etcdpp/base/result.h>
#include <etcdpp/console/console.h>

namespace etcdpp::console {

/// Serves the page of a console, and its answers, on 127.0.0.1.
///
/// Other users of the machine can connect, and other sites can make the browser send requests. So every request must be
/// a GET with the random token of url(), and with a name of loopback in `Host`. Any other gets status 403, and nothing
/// else. The port in `Host` is free, so that a tunnel of ssh works.
///
/// Threads: one of its own, in which it calls the console. Nobody else may use the console meanwhile.
class WebServer {
 public:
  /// With port 0, the system chooses one. Errors: those of net::Listener.
  static base::Result<std::unique_ptr<WebServer>> start(Console& console, std::uint16_t port);
  ~WebServer();

  std::string url() const;

 private:
  struct Parts;
  explicit WebServer(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace etcdpp::console
