#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/tls.h>

#include "tls_stream.h"

namespace etcdpp::net {

/// What the handshakes of listeners and clients have in common: the I/O thread waits for the socket, and the pool
/// computes.
///
/// Threads: the I/O thread. Ownership: it destroys itself after end().
class Handshake : public FdHandler {
 protected:
  Handshake(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<TlsStream> stream);

  /// Lets the pool do the next step. The stream belongs to the pool until on_step() is called.
  void step();
  virtual void on_step(TlsStream::Progress progress) = 0;
  /// Calls on_socket() once, when the socket is ready for these events of epoll.
  void wait_for(std::uint32_t events);
  virtual void on_socket() = 0;
  /// No function is called any more. This may be called during a step.
  void end();

  bool in_pool() const { return in_pool_; }
  TlsStream& stream();
  /// Call end() afterwards.
  std::unique_ptr<TlsStream> take_stream();

  IoThread& io_;
  const std::shared_ptr<Tls> tls_;

 private:
  struct Shared;
  void on_ready(std::uint32_t events) final;
  void stop_waiting();

  std::shared_ptr<Shared> shared_;
  const int fd_;
  bool waiting_ = false;
  bool in_pool_ = false;
};

}  // namespace etcdpp::net
