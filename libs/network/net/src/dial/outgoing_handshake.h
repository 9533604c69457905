#pragma once

#include <memory>
#include <string>

#include "dial.h"
#include "tls/handshake.h"

namespace etcdpp::net {

/// The handshake with a server that this side has dialled.
///
/// Threads: the I/O thread. Ownership: it destroys itself after its end.
class OutgoingHandshake final : public Handshake, private Timer {
 public:
  /// What is offered by ALPN.
  enum class Protocol { kNone, kHttp2 };

  /// Calls `done` later, once. The server's certificate must name `host`.
  static OutgoingHandshake& start(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<ByteStream> socket,
                                  std::string host, base::Duration timeout, Dial::Done done,
                                  Protocol protocol = Protocol::kNone);
  /// Ends it without a call of `done`.
  void give_up();
  /// Why the handshake has failed. It may be asked during the call of `done`.
  ConnectFault fault() const { return fault_; }

 private:
  OutgoingHandshake(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<TlsStream> stream, Dial::Done done);

  void on_step(TlsStream::Progress progress) override;
  void on_socket() override { step(); }
  void on_timer() override;
  void finish(std::unique_ptr<ByteStream> stream, const std::string& why);

  Dial::Done done_;
  ConnectFault fault_ = ConnectFault::kSilent;
};

}  // namespace etcdpp::net
