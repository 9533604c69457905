#include "relay_session.h"

#include <sys/epoll.h>

#include <utility>

#include "basics/host_port.h"

namespace etcdpp::net {
namespace {

constexpr base::Duration kRelayConnectTimeout = std::chrono::seconds(3);
/// How long the server may accept nothing.
constexpr base::Duration kRelayPatience = std::chrono::seconds(60);

}  // namespace

RelaySession::RelaySession(SessionHost& host, ThreadState& thread, RelayTargets& targets)
    : host_(host), thread_(thread), targets_(targets) {
  connect();
}

void RelaySession::connect() {
  const std::optional<std::string> address = targets_.choose(failed_);
  HostPort server;
  if (!address || HostPort::parse(*address, server) != nullptr) {
    ended_ = true;
    return host_.mark_dirty();
  }
  const auto done = [this, name = *address](std::unique_ptr<ByteStream> stream, const std::string& why) {
    dial_ = nullptr;
    if (!stream) {
      targets_.on_failed(name, why);
      failed_.push_back(name);
      return connect();
    }
    targets_.on_connected(name);
    server_ = std::move(stream);
    set_tcp_options(server_->fd(), kRelayPatience);
    write_to_server();
  };
  dial_ = &Dial::start(thread_.io(), std::string(server.host), server.port, kRelayConnectTimeout, done);
}

void RelaySession::on_read(std::string_view bytes) {
  to_server_.append(bytes);
  write_to_server();
}

void RelaySession::on_eof() {
  client_ended_ = true;
  write_to_server();
}

void RelaySession::write_to_server() {
  if (!server_) return;
  if (!to_server_.empty()) {
    // A server that has closed may have answered before. Reading finds that answer, and then the end.
    const IoResult put = server_->write(to_server_.data(), to_server_.size());
    to_server_.erase(0, put.state == IoState::kClosed ? to_server_.size() : put.bytes);
  }
  if (to_server_.empty()) {
    std::string().swap(to_server_);
    if (client_ended_) server_->shutdown_write();
    host_.mark_dirty();  // so that the client is read again
  }
  update_interest();
}

void RelaySession::on_ready(std::uint32_t events) {
  if (!server_) return;
  if (!to_server_.empty()) write_to_server();
  if (to_client_.empty() && (events & (EPOLLIN | EPOLLERR | EPOLLHUP)) != 0) {
    const IoResult got = server_->read(thread_.read_buffer(), ThreadState::kReadBuffer);
    to_client_.assign(thread_.read_buffer(), got.bytes);
    if (got.state == IoState::kClosed) disconnect();
    host_.mark_dirty();
  }
  update_interest();
}

void RelaySession::fill(OutBuffer& out) {
  out.append(std::exchange(to_client_, {}));
  update_interest();
}

void RelaySession::update_interest() {
  if (!server_) return;
  const std::uint32_t wanted =
      (to_client_.empty() ? std::uint32_t{EPOLLIN} : 0u) | (to_server_.empty() ? 0u : std::uint32_t{EPOLLOUT});
  if (wanted == interest_) return;
  // Epoll reports a broken socket without end, even if no event is wanted.
  if (wanted == 0) {
    thread_.io().remove_fd(server_->fd());
  } else if (interest_ == 0) {
    thread_.io().add_fd(server_->fd(), wanted, *this);
  } else {
    thread_.io().change_fd(server_->fd(), wanted, *this);
  }
  interest_ = wanted;
}

void RelaySession::abort(CancelReason) {
  disconnect();
  to_client_.clear();
}

void RelaySession::disconnect() {
  ended_ = true;
  if (dial_ != nullptr) std::exchange(dial_, nullptr)->give_up();
  if (std::exchange(interest_, 0) != 0) thread_.io().remove_fd(server_->fd());
  server_.reset();
}

}  // namespace etcdpp::net
