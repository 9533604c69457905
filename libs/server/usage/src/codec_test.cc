#include <etcdpp/usage/codec.h>

#include <algorithm>

#include <doctest/doctest.h>

#include <limits>
#include <memory>

namespace etcdpp::usage {
namespace {

Report report_of_one(const std::string& address, std::uint64_t lease_age_ms) {
  const auto client = std::make_shared<const Client>(Client{address, "\xff\x1b", "agent"});
  Report report{.window_seconds = 2};
  report.clients.push_back({client, {.calls = 3}});
  report.writes.push_back({"/\xff/", {1, 10}});
  report.writes[0].clients.push_back({client, {1, 10}});
  report.leases.push_back({7, client, lease_age_ms, 1});
  return report;
}

TEST_CASE("usage: the responses of threads add up, and a lease belongs to its last renewer") {
  const auto sum =
      decode_response(encode_response(report_of_one("a:1", 900)) + encode_response(report_of_one("b:2", 5)), "m1");
  REQUIRE(sum.has_value());
  CHECK(sum->total().calls == 6);
  CHECK(sum->total().leases == 1);
  CHECK(combine({*sum, *sum}).total().leases == 1);
  const auto holder = std::ranges::max_element(sum->clients, {}, [](const auto& row) { return row.counts.leases; });
  CHECK(holder->client->text() == "b:2 (user \\xff\\x1b, agent)");
  CHECK(sum->clients.at(0).client->member == "m1");
  REQUIRE(sum->writes.size() == 1);
  CHECK(sum->busiest_prefix()->prefix == "/\xff/");
  CHECK(sum->writes[0].traffic.bytes == 20);
}

TEST_CASE("usage: malformed messages are refused, and the window has a limit") {
  Report report = report_of_one("a:1", 0);
  SUBCASE("no number") {
    report.clients[0].counts.calls = std::numeric_limits<double>::quiet_NaN();
  }
  SUBCASE("a prefix without clients") {
    report.writes[0].clients.clear();
  }
  CHECK_FALSE(decode_response(encode_response(report), "").has_value());
  CHECK_FALSE(decode_response("\x0a\x04\x22\x02\x08\x05", "").has_value());  // a row of an unknown client
  CHECK_FALSE(decode_request("\x08").has_value());
  CHECK(decode_request("")->count() == 60'000);
  CHECK(decode_request(encode_request(std::chrono::milliseconds::max()))->count() == 3'600'000);
}

}  // namespace
}  // namespace etcdpp::usage
