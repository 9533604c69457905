#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <etcdpp/net/io_thread.h>

#include "basics/byte_stream.h"
#include "host_lookups.h"

namespace etcdpp::net {

/// Connects to another server. It looks up the host if that is a name, and tries its addresses one after the other, each with
/// its share of the time that is left.
///
/// Threads: the I/O thread. Ownership: it destroys itself after its end.
class Dial final : public FdHandler, private Timer, private HostLookups::Waiter {
 public:
  /// `stream` is null if there is no connection; then `why` tells the reason.
  using Done = std::move_only_function<void(std::unique_ptr<ByteStream> stream, const std::string& why)>;

  /// Calls `done` later, once. A `timeout` of 0 means no limit. `source` is as in HttpClient::connect_from().
  static Dial& start(IoThread& io, std::string host, std::uint16_t port, base::Duration timeout, Done done, const std::string& source = {});
  /// The same for a unix socket, whose path has at most 107 bytes.
  static Dial& start(IoThread& io, const std::string& path, base::Duration timeout, Done done);
  /// Ends it without a call of `done`.
  void give_up();
  /// Why there is no connection. It may be asked during the call of `done`.
  ConnectFault fault() const { return fault_; }

 private:
  Dial(IoThread& io, std::string host, std::uint16_t port, base::Duration timeout, Done done);

  void on_addresses(const HostAddresses& found) override;
  void on_ready(std::uint32_t events) override;
  void on_timer() override;

  void look_up();
  /// Begins the connection to the next address. If there is none, the timer ends the dial.
  void connect_next();
  void note_error(int error);
  void drop_socket();
  void finish(std::unique_ptr<ByteStream> stream);

  IoThread& io_;
  const std::string host_;
  const std::uint16_t port_;
  Done done_;
  const base::Instant due_;
  const bool limited_;
  std::vector<SocketAddress> addresses_;  // the next one is the last
  SocketAddress source_;                  // of no family if the system chooses
  std::unique_ptr<ByteStream> stream_;    // while it is being connected
  std::string why_;                       // the last error
  ConnectFault fault_ = ConnectFault::kNameNotFound;
};

}  // namespace etcdpp::net
