#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <string>

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <etcdpp/server/service_manager.h>

namespace etcdpp::server {

namespace {

using namespace std::chrono_literals;

/// Plays the part of systemd, at an abstract address.
class Listener {
 public:
  Listener() : name_("@etcdpp-notify-" + std::to_string(::getpid()) + "-" + std::to_string(++count_)), socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path + 1, name_.data() + 1, name_.size() - 1);
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name_.size());
    REQUIRE(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size) == 0);
    const timeval patience{10, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  }
  ~Listener() { ::close(socket_); }
  const std::string& name() const { return name_; }
  /// Returns the next message, or an empty text if there is none within ten seconds.
  std::string next() {
    char buffer[4096];
    const ssize_t got = ::recv(socket_, buffer, sizeof buffer, 0);
    return got < 0 ? "" : std::string(buffer, static_cast<std::size_t>(got));
  }
  bool quiet() {
    char byte;
    return ::recv(socket_, &byte, 1, MSG_DONTWAIT | MSG_PEEK) < 0;
  }

 private:
  static inline int count_ = 0;
  const std::string name_;
  const int socket_;
};

/// Uses the processor until `enough` returns true.
template <typename Enough>
void work_until(Enough enough) {
  while (!enough()) {
  }
}

}  // namespace

TEST_CASE("service manager: the variables are taken once, and gone for children") {
  ::setenv("NOTIFY_SOCKET", "/run/x", 1);
  ::setenv("WATCHDOG_USEC", "3000000", 1);
  ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
  ServiceManager::Options options = ServiceManager::take_environment();
  CHECK(options.socket == "/run/x");
  CHECK(options.watchdog == 3s);
  for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}) CHECK(std::getenv(name) == nullptr);
  ::setenv("WATCHDOG_USEC", "3000000", 1);
  ::setenv("WATCHDOG_PID", "1", 1);  // the watchdog is for another process
  options = ServiceManager::take_environment();
  CHECK(options.socket.empty());
  CHECK(options.watchdog == 0s);
}

TEST_CASE("service manager: it hears of the start, of readiness and of the stop, in this order") {
  Listener systemd;
  ServiceManager manager({.socket = systemd.name()}, base::null_logger());
  manager.starting("Opening\nthe data");
  CHECK(systemd.next() == "STATUS=Opening the data");
  manager.ready("Serving", {});
  CHECK(systemd.next() == "READY=1\nSTATUS=Serving");
  manager.stopping("Closing");
  CHECK(systemd.next() == "STOPPING=1\nSTATUS=Closing");
  // The member begins to serve while it is told to stop.
  manager.ready("Serving", {});
  CHECK(systemd.quiet());
}

TEST_CASE("service manager: a start that works on gets more time") {
  Listener systemd;
  ServiceManager manager({.socket = systemd.name(), .progress_interval = 20ms}, base::null_logger());
  manager.starting("Opening");
  CHECK(systemd.next() == "STATUS=Opening");
  work_until([&] { return !systemd.quiet(); });
  CHECK(systemd.next() == "EXTEND_TIMEOUT_USEC=120000");
}

TEST_CASE("service manager: a wait gets more time while it makes progress, and then ends the start") {
  Listener systemd;
  ServiceManager manager({.socket = systemd.name(), .watchdog = 20ms, .progress_interval = 20ms}, base::null_logger());
  manager.waiting("Waiting", [looks = std::uint64_t{0}]() mutable { return std::min<std::uint64_t>(++looks, 2); }, [] { return true; });
  CHECK(systemd.next() == "STATUS=Waiting");
  for (int i = 0; i < 2; ++i) CHECK(systemd.next() == "EXTEND_TIMEOUT_USEC=120000");
  work_until([&] { return !systemd.quiet(); });
  CHECK(systemd.next() == "READY=1");
  CHECK(systemd.next() == "WATCHDOG=1");
  manager.ready("Serving", {});
  std::string message = systemd.next();
  while (message == "WATCHDOG=1") message = systemd.next();
  CHECK(message == "READY=1\nSTATUS=Serving");
}

TEST_CASE("service manager: the watchdog hears of a member that is alive, and nothing of one that hangs") {
  Listener systemd;
  std::atomic<bool> alive{true};
  std::atomic<int> asked{0};
  ServiceManager manager({.socket = systemd.name(), .watchdog = 20ms}, base::null_logger());
  manager.ready("Serving", [&] {
    ++asked;
    return alive.load();
  });
  CHECK(systemd.next() == "READY=1\nSTATUS=Serving");
  CHECK(systemd.next() == "WATCHDOG=1");
  alive = false;
  const int before = asked;
  while (asked < before + 2) ::usleep(1000);
  while (!systemd.quiet()) systemd.next();  // earlier messages
  const int now = asked;
  while (asked < now + 2) ::usleep(1000);
  CHECK(systemd.quiet());
}

TEST_CASE("service manager: without a listener nothing happens, and an address of nobody does no harm") {
  ServiceManager silent({}, base::null_logger());
  silent.starting("x");
  silent.ready("x", {});
  ServiceManager deaf({.socket = "/nonexistent/" + std::string(200, 'x')}, base::null_logger());
  deaf.ready("x", {});
  deaf.stopping("x");
}

}  // namespace etcdpp::server
