#include "proxy_tunnel.h"

#include <sys/epoll.h>

#include <array>
#include <utility>

#include <etcdpp/base/base64.h>

namespace etcdpp::net {
namespace {

constexpr base::Duration kTunnelTimeout = std::chrono::seconds(10);

}  // namespace

ProxyTunnel& ProxyTunnel::start(IoThread& io, std::unique_ptr<ByteStream> socket, const HttpsProxy& proxy,
                                const std::string& address, Dial::Done done) {
  std::string request = "CONNECT " + address + " HTTP/1.1\r\nHost: " + address + "\r\n";
  if (!proxy.login.empty()) request += "Proxy-Authorization: Basic " + base::base64(proxy.login) + "\r\n";
  auto& tunnel = *new ProxyTunnel(io, std::move(socket), request + "\r\n", std::move(done));
  io.add_fd(tunnel.socket_->fd(), EPOLLOUT, tunnel);
  io.arm(tunnel, io.now() + kTunnelTimeout);
  return tunnel;
}

ProxyTunnel::ProxyTunnel(IoThread& io, std::unique_ptr<ByteStream> socket, std::string request, Dial::Done done)
    : io_(io), socket_(std::move(socket)), unsent_(std::move(request)), done_(std::move(done)) {}

void ProxyTunnel::give_up() {
  release();
}

void ProxyTunnel::on_ready(std::uint32_t) {
  // An event of this turn may arrive after the end.
  if (!socket_) return;
  if (unsent_.empty()) return read_response();
  write_request();
}

void ProxyTunnel::on_timer() {
  finish("the proxy did not answer CONNECT in time");
}

void ProxyTunnel::write_request() {
  const IoResult written = socket_->write(unsent_.data(), unsent_.size());
  if (written.state == IoState::kClosed) return finish("the proxy closed the connection");
  unsent_.erase(0, written.bytes);
  if (unsent_.empty()) io_.change_fd(socket_->fd(), EPOLLIN, *this);
}

void ProxyTunnel::read_response() {
  // In TLS the client speaks first, so this cannot take bytes of the server.
  std::array<char, 4096> buffer{};
  const IoResult read = socket_->read(buffer.data(), buffer.size());
  if (read.state == IoState::kClosed) return finish("the proxy closed the connection");
  unparsed_.append(buffer.data(), read.bytes);
  std::size_t used = 0;
  const auto outcome = parser_.parse(unparsed_, used);
  unparsed_.erase(0, used);
  if (outcome == Http1ResponseParser::Outcome::kMore) return;
  if (outcome == Http1ResponseParser::Outcome::kMalformed)
    return finish("the proxy's response is malformed: " + std::string(parser_.why()));
  finish(parser_.status() / 100 == 2 ? ""
                                     : "the proxy answered CONNECT with status " + std::to_string(parser_.status()));
}

void ProxyTunnel::finish(const std::string& failure) {
  Dial::Done done = std::move(done_);
  std::unique_ptr<ByteStream> socket = release();
  done(failure.empty() ? std::move(socket) : nullptr, failure);
}

std::unique_ptr<ByteStream> ProxyTunnel::release() {
  Timer::cancel();
  io_.remove_fd(socket_->fd());
  io_.retire(std::unique_ptr<FdHandler>(this));
  return std::move(socket_);
}

}  // namespace etcdpp::net
