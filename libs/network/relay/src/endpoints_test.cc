#include <etcdpp/relay/endpoints.h>

#include <map>

#include <doctest/doctest.h>

namespace etcdpp::relay {
namespace {

/// The thread never runs, so nothing is dialled.
struct Choices {
  Endpoints of(const std::vector<net::ServiceRecord>& records) {
    return {thread, records, std::chrono::minutes(1), 1, base::null_logger()};
  }
  static std::map<std::string, int> count(Endpoints& endpoints, int clients) {
    std::map<std::string, int> counts;
    for (int i = 0; i < clients; ++i) ++counts[endpoints.choose({}).value()];
    return counts;
  }

  base::SystemClock clock;
  net::IoThread thread{0, clock};
};

TEST_CASE_FIXTURE(Choices, "relay: the active endpoints with the lowest priority take turns") {
  Endpoints endpoints = of({{2, 0, "c:1"}, {1, 0, "a:1"}, {1, 0, "b:1"}});
  CHECK(count(endpoints, 10) == std::map<std::string, int>{{"a:1", 5}, {"b:1", 5}});
  endpoints.on_failed("a:1", "refused");
  CHECK(count(endpoints, 10) == std::map<std::string, int>{{"b:1", 10}});
  endpoints.on_failed("b:1", "refused");
  CHECK(count(endpoints, 10) == std::map<std::string, int>{{"c:1", 10}});
  endpoints.on_connected("a:1");
  CHECK(count(endpoints, 10) == std::map<std::string, int>{{"a:1", 10}});
}

TEST_CASE_FIXTURE(Choices, "relay: clients are divided by weight") {
  Endpoints endpoints = of({{0, 1, "a:1"}, {0, 0, "b:1"}, {0, 3, "c:1"}});
  auto counts = count(endpoints, 10'000);
  CHECK(counts["a:1"] == doctest::Approx(2475).epsilon(0.1));
  CHECK(counts["b:1"] == doctest::Approx(100).epsilon(0.4));
  CHECK(counts["c:1"] == doctest::Approx(7425).epsilon(0.1));
}

TEST_CASE_FIXTURE(Choices, "relay: a client tries inactive endpoints last, and each one once") {
  Endpoints endpoints = of({{0, 0, "a:1"}, {1, 0, "b:1"}});
  endpoints.on_failed("a:1", "refused");
  std::vector<std::string> tried;
  while (const auto address = endpoints.choose(tried)) tried.push_back(*address);
  CHECK(tried == std::vector<std::string>{"b:1", "a:1"});
}

}  // namespace
}  // namespace etcdpp::relay
