// Two streams on a pair of sockets, stepped by hand.
#include "tls_stream.h"

#include <sys/socket.h>

#include <array>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

#include "tls_state.h"
#include "tls_testing.h"

namespace etcdpp::net {
namespace {

/// Counts the system calls and the bytes of a socket.
class CountedSocket final : public ByteStream {
 public:
  explicit CountedSocket(int fd) : socket_(plain_stream(fd)) {}
  int fd() const override { return socket_->fd(); }
  IoResult read(char* out, std::size_t room) override {
    ++reads;
    return socket_->read(out, room);
  }
  IoResult write(const char* bytes, std::size_t size) override {
    ++writes;
    const IoResult put = socket_->write(bytes, size);
    written += put.bytes;
    return put;
  }
  IoResult write_pieces(std::span<const iovec> pieces) override { return socket_->write_pieces(pieces); }
  void shutdown_write() override { socket_->shutdown_write(); }

  std::size_t reads = 0, writes = 0, written = 0;

 private:
  const std::unique_ptr<ByteStream> socket_;
};

struct StreamPair {
  explicit StreamPair(TlsVersion version = TlsVersion::k13) {
    TlsSettings settings = authority.settings("own");
    settings.max_version = version;
    tls = authority.load(settings);
    std::array<int, 2> fds{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds.data()) == 0);
    client = std::make_unique<TlsStream>(std::unique_ptr<ByteStream>(client_socket = new CountedSocket(fds[0])),
                                         CertificateRole::kClient, "localhost");
    server = std::make_unique<TlsStream>(std::unique_ptr<ByteStream>(server_socket = new CountedSocket(fds[1])),
                                         CertificateRole::kServer, "");
    client->begin(tls->state().files.present());
    server->begin(tls->state().files.present());
    // A step makes only a few reads, and the versions of OpenSSL differ in how many they need.
    for (int step = 0; step < 20; ++step) {
      client->shake_hands();
      server->shake_hands();
    }
    REQUIRE(client->shake_hands() == TlsStream::Progress::kDone);
    REQUIRE(server->shake_hands() == TlsStream::Progress::kDone);
    client_socket->writes = client_socket->written = server_socket->reads = 0;
  }
  /// What one read of the server gets.
  std::string read(std::size_t room) const {
    std::string bytes(room, '\0');
    bytes.resize(server->read(bytes.data(), room).bytes);
    return bytes;
  }

  TestAuthority authority;
  std::shared_ptr<Tls> tls;
  CountedSocket *client_socket = nullptr, *server_socket = nullptr;
  std::unique_ptr<TlsStream> client, server;
};

TEST_CASE("tls stream: a message costs one system call on each side, and pieces fill whole records") {
  const StreamPair pair;
  constexpr std::size_t kOverhead = 5 + 1 + 16;
  CHECK(pair.client->write("hello", 5).bytes == 5);
  CHECK(pair.read(65536) == "hello");
  CHECK(pair.server_socket->reads == 1);
  std::string small(100, 's'), large(40'000, 'l');
  const std::array<iovec, 4> pieces{
      {{small.data(), 100}, {large.data(), 40'000}, {small.data(), 100}, {small.data(), 100}}};
  CHECK(pair.client->write_pieces(pieces).bytes == 40'300);
  CHECK(pair.client_socket->writes == 2);
  CHECK(pair.client_socket->written == 5 + 40'300 + 4 * kOverhead);
  CHECK(pair.read(65536) == small + large + small + small);
}

TEST_CASE("tls stream: it tells about bytes that epoll does not see, but not about half a record") {
  const StreamPair pair;
  pair.client->write("abcdef", 6);
  CHECK(pair.read(4) == "abcd");
  CHECK(pair.server->has_unread());
  CHECK(pair.read(4) == "ef");
  CHECK_FALSE(pair.server->has_unread());
  pair.client_socket->write("\x17\x03\x03\x01\x00half", 9);
  CHECK(pair.read(4).empty());
  CHECK_FALSE(pair.server->has_unread());
}

TEST_CASE("tls stream: writes of any size pass a full socket in order, with a bounded buffer") {
  for (const TlsVersion version : {TlsVersion::k12, TlsVersion::k13}) {
    const StreamPair pair(version);
    base::Random random(7);
    std::string all(3'000'000, '\0'), got;
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = static_cast<char>(i * 31 + i / 4099);
    std::size_t sent = 0, most_unsent = 0;
    while (got.size() < all.size()) {
      REQUIRE(pair.client->flush().state != IoState::kClosed);
      sent +=
          pair.client->write(all.data() + sent, std::min<std::size_t>(all.size() - sent, random.below(200'000))).bytes;
      most_unsent = std::max(most_unsent, pair.client->unsent());
      got += pair.read(1 + random.below(30'000));
    }
    CHECK((got == all));
    CHECK(most_unsent > 0);
    CHECK(most_unsent < TlsStream::kMaxSealed + 1000);
  }
}

TEST_CASE("tls stream: an end comes after the data, with or without close_notify, and answers may follow it") {
  for (const bool notify : {true, false}) {
    const StreamPair pair;
    pair.client->write("last", 4);
    (notify ? static_cast<ByteStream&>(*pair.client) : *pair.client_socket).shutdown_write();
    CHECK(pair.read(100) == "last");
    std::array<char, 100> room{};
    CHECK(pair.server->read(room.data(), room.size()).state == IoState::kClosed);
    CHECK(pair.server->failure().empty());
    CHECK(pair.server->write("answer", 6).state == IoState::kOk);
    CHECK(pair.client->read(room.data(), room.size()).bytes == 6);
  }
}

TEST_CASE("tls stream: a forged record ends the stream") {
  const StreamPair pair;
  const std::string forged = std::string("\x17\x03\x03\x00\x20", 5) + std::string(32, 'x');
  pair.client_socket->write(forged.data(), forged.size());
  std::array<char, 100> room{};
  CHECK(pair.server->read(room.data(), room.size()).state == IoState::kClosed);
  CHECK(pair.server->failure().contains("bad record mac"));
  CHECK(pair.server->write("a", 1).state == IoState::kClosed);
}

}  // namespace
}  // namespace etcdpp::net
