#include "dial_failure.h"

#include <doctest/doctest.h>

TEST_CASE("client: the cause of a failed connection is taken from gRPC's message") {
  using etcdpp::client::dial_failure_cause;
  const std::string prefix = "failed to connect to all addresses; last error: UNKNOWN: ipv4:127.0.0.1:2379: ";
  CHECK(dial_failure_cause(prefix + "Failed to connect to remote host: Connection refused") == "connection refused");
  CHECK(dial_failure_cause(prefix + "Timeout occurred: FD Shutdown") == "connection timed out");
  CHECK(dial_failure_cause(prefix + "TLS is off") == "TLS is off");
  CHECK(dial_failure_cause("Socket closed") == "socket closed");
  CHECK(dial_failure_cause("").empty());
}
