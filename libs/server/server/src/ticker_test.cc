#include "ticker.h"

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

using namespace std::chrono_literals;

TEST_CASE("ticks: heartbeats of any phase spare a follower its alarm, and their end delays no election") {
  for (auto phase = 1ms; phase <= 100ms; phase += 9ms) {
    const base::Instant start{1h};
    TickSchedule ticks(100ms, start);
    base::Instant last = start + 100ms + phase;
    REQUIRE(ticks.take(last));
    while (ticks.take(last)) {
    }
    for (int beat = 0; beat < 50; ++beat) {
      last += 100ms;
      CHECK(last + 20ms < ticks.alarm(true));
      CHECK(ticks.take(last));
      CHECK_FALSE(ticks.take(last));
    }
    base::Instant now = last;
    for (int tick = 0; tick < 10; ++tick) {
      now = std::max(now, ticks.alarm(tick == 0));
      REQUIRE(ticks.take(now));
    }
    CHECK(now - last > 900ms);
    CHECK(now - last <= 1000ms);
  }
}

TEST_CASE("ticks: those that a suspended member has missed are not made up for") {
  const base::Instant start{1h};
  TickSchedule ticks(100ms, start);
  CHECK(ticks.take(start + 5s));
  CHECK(ticks.alarm(false) == start + 5100ms);
}

}  // namespace
}  // namespace etcdpp::server
