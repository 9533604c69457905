#include "byte_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace etcdpp::net {
namespace {

class PlainStream final : public ByteStream {
 public:
  explicit PlainStream(int fd) : fd_(fd) {}
  ~PlainStream() override { ::close(fd_); }

  int fd() const override { return fd_; }

  IoResult read(char* out, std::size_t room) override {
    const IoResult got = repeat([&] { return ::recv(fd_, out, room, 0); });
    return got.state == IoState::kOk && got.bytes == 0 ? IoResult{IoState::kClosed} : got;
  }
  IoResult write(const char* bytes, std::size_t size) override {
    return repeat([&] { return ::send(fd_, bytes, size, MSG_NOSIGNAL); });
  }
  IoResult write_pieces(std::span<const iovec> pieces) override {
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(pieces.data());
    message.msg_iovlen = pieces.size();
    return repeat([&] { return ::sendmsg(fd_, &message, MSG_NOSIGNAL); });
  }

  void shutdown_write() override { ::shutdown(fd_, SHUT_WR); }

 private:
  /// Makes the system call until no signal interrupts it.
  template <typename Call>
  static IoResult repeat(Call call) {
    for (;;) {
      const ssize_t bytes = call();
      if (bytes >= 0) return {IoState::kOk, static_cast<std::size_t>(bytes)};
      if (errno == EINTR) continue;
      return {errno == EAGAIN || errno == EWOULDBLOCK ? IoState::kWouldBlock : IoState::kClosed};
    }
  }

  const int fd_;
};

}  // namespace

void set_tcp_options(int fd, base::Duration patience) {
  const auto set = [fd](int level, int option, int value) { ::setsockopt(fd, level, option, &value, sizeof value); };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 30);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 30);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(patience).count()));
}

std::unique_ptr<ByteStream> plain_stream(int fd) { return std::make_unique<PlainStream>(fd); }

}  // namespace etcdpp::net
