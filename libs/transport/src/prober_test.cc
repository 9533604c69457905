#include "prober.h"

#include <doctest/doctest.h>

#include <etcdpp/transport/peer_checks.h>

using namespace etcdpp::transport;

TEST_CASE("transport: the time in a probe's answer is read in every zone") {
  CHECK(probe_answer(1'700'000'000'123) == "{\"OK\":true,\"Now\":\"2023-11-14T22:13:20.123Z\"}\n");
  CHECK(probed_time(probe_answer(1'700'000'000'123)) == 1'700'000'000'123);
  CHECK(probed_time(R"({"OK":true,"Now":"2023-11-15T00:13:20.123456789+02:00"})") == 1'700'000'000'123);
  CHECK(probed_time(R"({"OK":true,"Now":"2023-11-14T18:43:20-03:30"})") == 1'700'000'000'000);
  for (const char* bad : {"", "{}", R"("Now":"")", R"("Now":"2023-13-14T22:13:20Z")", R"("Now":"2023-11-14T22:13:20")", R"("Now":"2023-11-14T22:13:nanZ")"}) {
    CHECK_MESSAGE(!probed_time(bad), bad);
  }
}

TEST_CASE("transport: periodic questions to peers fall on the same times, whenever they began") {
  const base::Instant check = next_peer_check(base::Instant(std::chrono::hours(1)));
  for (base::Duration since{}; since < kPeerCheckInterval; since += std::chrono::milliseconds(499))
    CHECK((next_peer_check(check + since) == check + kPeerCheckInterval));
}

TEST_CASE("transport: a slow probe never makes clocks seem further apart than they are") {
  using std::chrono::milliseconds;
  for (const std::int64_t ahead : {-600'000, -40, 0, 40, 600'000}) {
    for (const std::int64_t there : {0, 1, 3000}) {
      for (const std::int64_t back : {0, 1, 3000}) {
        const auto found = least_clock_difference(there + ahead, there + back, milliseconds(there + back)).count();
        CHECK(found * ahead >= 0);
        CHECK(std::abs(found) <= std::abs(ahead));
        CHECK(std::abs(found - ahead) <= there + back);
      }
    }
  }
}
