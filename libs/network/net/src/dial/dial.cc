#include "dial.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include "basics/ascii.h"

namespace etcdpp::net {
namespace {

/// For example "connect: connection refused".
std::string connect_error(int error) {
  std::string text = std::generic_category().message(error);
  if (!text.empty()) text[0] = ascii_lower(text[0]);
  return "connect: " + text;
}

ConnectFault fault_of_errno(int error) {
  if (error == ECONNREFUSED) return ConnectFault::kRefused;
  if (error == ETIMEDOUT) return ConnectFault::kTimeout;
  return error == EHOSTUNREACH || error == ENETUNREACH ? ConnectFault::kNoRoute : ConnectFault::kOther;
}

/// Whether a socket is connected to itself. This happens if nobody listens at a local port, and the kernel chooses the same port
/// for the client.
bool is_own_peer(int fd) {
  sockaddr_storage here{}, there{};
  socklen_t here_size = sizeof here, there_size = sizeof there;
  return ::getsockname(fd, reinterpret_cast<sockaddr*>(&here), &here_size) == 0 &&
         ::getpeername(fd, reinterpret_cast<sockaddr*>(&there), &there_size) == 0 && here_size == there_size && std::memcmp(&here, &there, here_size) == 0;
}

/// The port is chosen only when the socket connects, so that connections to different servers can share one.
bool bind_source(int fd, const SocketAddress& source) {
  const int on = 1;
  ::setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  return ::bind(fd, reinterpret_cast<const sockaddr*>(&source.storage), source.size) == 0;
}

}  // namespace

Dial& Dial::start(IoThread& io, std::string host, std::uint16_t port, base::Duration timeout, Done done, const std::string& source) {
  Dial& dial = *new Dial(io, std::move(host), port, timeout, std::move(done));
  if (!source.empty())
    if (const HostAddresses own = HostLookups::numeric(source); !own.addresses.empty()) dial.source_ = own.addresses.front();
  dial.look_up();
  return dial;
}

Dial& Dial::start(IoThread& io, const std::string& path, base::Duration timeout, Done done) {
  Dial& dial = *new Dial(io, path, 0, timeout, std::move(done));
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  path.copy(name.sun_path, sizeof name.sun_path - 1);
  SocketAddress& address = dial.addresses_.emplace_back();
  std::memcpy(&address.storage, &name, address.size = sizeof name);
  dial.connect_next();
  return dial;
}

Dial::Dial(IoThread& io, std::string host, std::uint16_t port, base::Duration timeout, Done done)
    : io_(io), host_(std::move(host)), port_(port), done_(std::move(done)), due_(io.now() + timeout), limited_(timeout > base::Duration::zero()) {}

void Dial::look_up() {
  if (const HostAddresses found = HostLookups::numeric(host_); !found.addresses.empty()) {
    on_addresses(found);
    return;
  }
  why_ = "lookup of " + host_ + ": timeout";
  io_.local<HostLookups>().ask(host_, *this);
  if (limited_) io_.arm(*this, due_);
}

void Dial::on_addresses(const HostAddresses& found) {
  why_ = "lookup of " + host_ + ": " + found.why;
  addresses_.assign(found.addresses.rbegin(), found.addresses.rend());
  connect_next();
}

void Dial::connect_next() {
  Timer::cancel();
  while (!addresses_.empty()) {
    SocketAddress address = addresses_.back();
    addresses_.pop_back();
    // The port has the same place in both kinds of IP addresses.
    static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
    if (address.storage.ss_family != AF_UNIX) reinterpret_cast<sockaddr_in&>(address.storage).sin_port = htons(port_);
    const int fd = ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
      note_error(errno);
      continue;
    }
    stream_ = plain_stream(fd);
    if (source_.storage.ss_family == address.storage.ss_family && !bind_source(fd, source_)) {
      why_ = "bind to the source address: " + std::generic_category().message(errno);
      fault_ = ConnectFault::kOther;
      stream_.reset();
      continue;
    }
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&address.storage), address.size) != 0 && errno != EINPROGRESS) {
      // A server that ends removes its unix socket.
      note_error(errno == ENOENT ? ECONNREFUSED : errno);
      stream_.reset();
      continue;
    }
    io_.add_fd(fd, EPOLLOUT, *this);
    if (limited_) io_.arm(*this, io_.now() + (due_ - io_.now()) / static_cast<std::int64_t>(addresses_.size() + 1));
    return;
  }
  io_.arm(*this, io_.now());
}

void Dial::note_error(int error) {
  why_ = connect_error(error);
  fault_ = fault_of_errno(error);
}

void Dial::drop_socket() {
  if (!stream_) return;
  io_.remove_fd(stream_->fd());
  stream_.reset();
}

void Dial::on_ready(std::uint32_t) {
  if (!stream_) return;
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(stream_->fd(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error == 0 && is_own_peer(stream_->fd())) error = ECONNREFUSED;
  if (error == 0) {
    io_.remove_fd(stream_->fd());
    return finish(std::move(stream_));
  }
  note_error(error);
  drop_socket();
  connect_next();
}

void Dial::on_timer() {
  if (stream_) {
    why_ = "connect: timeout";
    fault_ = ConnectFault::kTimeout;
    drop_socket();
    if (!addresses_.empty()) return connect_next();
  }
  finish(nullptr);
}

void Dial::finish(std::unique_ptr<ByteStream> stream) {
  Done done = std::move(done_);
  give_up();
  done(std::move(stream), why_);
}

void Dial::give_up() {
  Timer::cancel();
  drop_socket();
  io_.local<HostLookups>().forget(*this);
  io_.retire(std::unique_ptr<FdHandler>(this));
}

}  // namespace etcdpp::net
