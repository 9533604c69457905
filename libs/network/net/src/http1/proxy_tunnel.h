#pragma once

#include <memory>
#include <string>

#include <etcdpp/net/http_client.h>

#include "dial/dial.h"
#include "http1_response_parser.h"

namespace etcdpp::net {

/// Asks a connected proxy for a tunnel to a server.
///
/// Threads: the I/O thread. Ownership: it destroys itself when it has ended.
class ProxyTunnel final : public FdHandler, private Timer {
 public:
  /// Calls `done` later, once. `address` is the server's "host:port".
  static ProxyTunnel& start(IoThread& io, std::unique_ptr<ByteStream> socket, const HttpsProxy& proxy,
                            const std::string& address, Dial::Done done);
  /// Ends it without a call of `done`.
  void give_up();

 private:
  ProxyTunnel(IoThread& io, std::unique_ptr<ByteStream> socket, std::string request, Dial::Done done);

  void on_ready(std::uint32_t events) override;
  void on_timer() override;
  void write_request();
  void read_response();
  /// `failure` is empty if the tunnel is open.
  void finish(const std::string& failure);
  std::unique_ptr<ByteStream> release();

  IoThread& io_;
  std::unique_ptr<ByteStream> socket_;
  std::string unsent_;
  std::string unparsed_;
  Http1ResponseParser parser_{true};
  Dial::Done done_;
};

}  // namespace etcdpp::net
