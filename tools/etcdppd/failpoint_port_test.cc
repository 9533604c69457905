#include "failpoint_port.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>

#include <etcdpp/base/failpoint.h>
#include <etcdpp/base/random.h>

namespace etcdpp {
namespace {

using namespace std::chrono_literals;

void commit() {
  ETCDPP_FAILPOINT("beforeCommit");
}
void sync_log() {
  ETCDPP_FAILPOINT("walBeforeSync");
}

/// A port, and a client of it.
struct Tool {
  /// The status, a space, and the body.
  std::string ask(const std::string& method, const std::string& path, const std::string& body = "") const {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(port->address().substr(port->address().find(':') + 1))));
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int link = ::socket(AF_INET, SOCK_STREAM, 0);
    REQUIRE(::connect(link, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
    const std::string request =
        method + " " + path +
        " HTTP/1.1\r\nHost: here\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
        body;
    REQUIRE(::write(link, request.data(), request.size()) == std::ssize(request));
    std::string answer;
    char piece[1024];
    for (ssize_t got = 0; (got = ::read(link, piece, sizeof piece)) != 0;) {
      REQUIRE((got > 0 || errno == EINTR));
      if (got > 0) answer.append(piece, static_cast<std::size_t>(got));
    }
    ::close(link);
    return answer.substr(answer.find(' ') + 1, 4) + answer.substr(answer.find("\r\n\r\n") + 4);
  }
  std::string status(const std::string& method, const std::string& path, const std::string& body = "") const {
    return ask(method, path, body).substr(0, 3);
  }

  const std::unique_ptr<FailpointPort> port = FailpointPort::open("127.0.0.1:0").value();
};

TEST_CASE("failpoint port: it lists, sets, counts and deletes failpoints") {
  const Tool tool;
  CHECK(tool.ask("GET", "/") == "200 beforeCommit=\nwalBeforeSync=\n");
  CHECK(tool.ask("PUT", "/beforeCommit", R"(2*sleep("10ms")->0%panic)") == "204 ");
  const auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < 5; ++i) commit();
  CHECK(std::chrono::steady_clock::now() - began >= 20ms);
  CHECK(tool.ask("GET", "/beforeCommit/count") == "200 2");
  CHECK(tool.ask("GET", "/beforeCommit") == "200 2*sleep(\"10ms\")->0%panic\n");
  CHECK(tool.ask("PUT", "/failpoints", "beforeCommit=sleep(1);walBeforeSync=return(\"a)b\")") == "204 ");
  sync_log();
  CHECK(tool.ask("GET", "/beforeCommit/count") == "200 0");
  CHECK(tool.ask("GET", "/walBeforeSync/count") == "200 1");
  for (const char* path : {"/beforeCommit", "/walBeforeSync"}) {
    CHECK(tool.ask("DELETE", path) == "204 ");
    CHECK(tool.status("DELETE", path) == "400");
    CHECK(tool.status("GET", path) == "404");
  }
}

TEST_CASE("failpoint port: it refuses unknown names, terms, methods and addresses") {
  const Tool tool;
  CHECK(tool.status("PUT", "/unknown", "panic") == "400");
  CHECK(tool.status("PUT", "/failpoints", "unknown=panic") == "400");
  CHECK(tool.status("GET", "/unknown/count") == "404");
  CHECK(tool.status("POST", "/beforeCommit", "panic") == "405");
  for (const char* terms : {"", "boom", "sleep", "sleep(-1)", "sleep(\"5\")", "sleep(\"9999999999h\")", "panic->",
                            "3panic", "nan*off", "off("})
    CHECK(tool.status("PUT", "/beforeCommit", terms) == "400");
  CHECK(tool.ask("GET", "/") == "200 beforeCommit=\nwalBeforeSync=\n");
  CHECK_FALSE(FailpointPort::open(tool.port->address()));
  CHECK_FALSE(FailpointPort::open("nonsense"));
}

TEST_CASE("failpoint port: a panic ends the process when its turn has come") {
  REQUIRE(Tool().ask("PUT", "/beforeCommit", "2*off->panic()") == "204 ");
  commit();
  commit();
  const pid_t child = ::fork();
  if (child == 0) {
    commit();
    std::_Exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(WEXITSTATUS(status) == 2);
  CHECK(base::disable_failpoint("beforeCommit"));
}

TEST_CASE("failpoints: random terms are taken or refused") {
  const char* const words[] = {"off", "sleep(", "panic", "print", "(",  ")", "\"",         "->",
                               "*",   "%",      "1",     ".5",    "ms", "h", "99999999999"};
  base::Random random(1);
  int taken = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string terms;
    for (auto count = random.below(7); count > 0; --count) terms += words[random.below(std::size(words))];
    taken += base::enable_failpoint("nowhere", terms);
  }
  CHECK(taken > 100);
  CHECK(taken < 5'000);
}

}  // namespace
}  // namespace etcdpp
