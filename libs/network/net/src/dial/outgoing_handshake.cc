#include "outgoing_handshake.h"

#include <sys/epoll.h>

#include <utility>

namespace etcdpp::net {

OutgoingHandshake& OutgoingHandshake::start(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<ByteStream> socket,
                                            std::string host, base::Duration timeout, Dial::Done done,
                                            Protocol protocol) {
  set_tcp_options(socket->fd(), timeout);
  auto stream = std::make_unique<TlsStream>(std::move(socket), CertificateRole::kClient, std::move(host));
  if (protocol == Protocol::kHttp2) stream->offer_http2();
  auto& handshake = *new OutgoingHandshake(io, std::move(tls), std::move(stream), std::move(done));
  io.arm(handshake, io.now() + timeout);
  handshake.step();
  return handshake;
}

OutgoingHandshake::OutgoingHandshake(IoThread& io, std::shared_ptr<Tls> tls, std::unique_ptr<TlsStream> stream,
                                     Dial::Done done)
    : Handshake(io, std::move(tls), std::move(stream)), done_(std::move(done)) {}

void OutgoingHandshake::on_step(TlsStream::Progress progress) {
  switch (progress) {
    case TlsStream::Progress::kWantsRead:
      return wait_for(EPOLLIN);
    case TlsStream::Progress::kWantsWrite:
      return wait_for(EPOLLOUT);
    case TlsStream::Progress::kFailed:
      fault_ = stream().fault();
      return finish(nullptr, stream().failure());
    case TlsStream::Progress::kDone:
      return finish(take_stream(), {});
  }
}

void OutgoingHandshake::on_timer() {
  finish(nullptr, "the handshake has not ended in time");
}

void OutgoingHandshake::finish(std::unique_ptr<ByteStream> stream, const std::string& why) {
  Dial::Done done = std::move(done_);
  give_up();
  done(std::move(stream), why);
}

void OutgoingHandshake::give_up() {
  Timer::cancel();
  end();
}

}  // namespace etcdpp::net
