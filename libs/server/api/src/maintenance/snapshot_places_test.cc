#include <etcdpp/api/maintenance/snapshot_places.h>

#include <doctest/doctest.h>

namespace etcdpp::server {

namespace {

using Id = SnapshotPlaces::Id;
using Why = SnapshotPlaces::Why;
using namespace std::chrono_literals;

struct Clients {
  SnapshotPlaces places;
  base::Instant now{};
  Id next = 1;

  std::vector<Id> come(std::size_t n) {
    std::vector<Id> begun;
    for (std::size_t i = 0; i < n; ++i) {
      places.come(next++, now);
      for (const Id id : places.decide(now).begin) begun.push_back(id);
    }
    return begun;
  }
  SnapshotPlaces::Verdicts after(base::Duration time) {
    now += time;
    return places.decide(now);
  }
};

}  // namespace

TEST_CASE("snapshot places: clients that take nothing lose them when somebody waits") {
  Clients c;
  CHECK(c.come(SnapshotPlaces::kMost).size() == SnapshotPlaces::kMost);
  CHECK(c.come(2).empty());  // 17 and 18 wait
  CHECK(c.after(SnapshotPlaces::kIdle - 1ms).begin.empty());
  for (Id id = 1; id <= SnapshotPlaces::kMost; ++id)
    if (id != 3) c.places.taking(id, c.now);
  const auto verdicts = c.after(1ms);
  CHECK(verdicts.end == std::vector<std::pair<Id, Why>>{{3, Why::kOthersWait}});
  CHECK(verdicts.begin == std::vector<Id>{18});  // the newest is first
  c.places.leave(5);
  CHECK(c.after(0ms).begin == std::vector<Id>{17});
}

TEST_CASE("snapshot places: nobody waits, and yet a client that takes nothing is given up") {
  Clients c;
  c.come(2);
  CHECK(c.after(SnapshotPlaces::kStalled - 1ms).end.empty());
  c.places.taking(2, c.now);
  CHECK(c.after(1ms).end == std::vector<std::pair<Id, Why>>{{1, Why::kStalled}});
  while (c.now < base::Instant() + SnapshotPlaces::kLongest - 10s) {
    c.places.taking(2, c.now);
    REQUIRE(c.after(10s).end.empty());
  }
  c.places.taking(2, c.now);
  CHECK(c.after(10s).end == std::vector<std::pair<Id, Why>>{{2, Why::kTooLong}});
}

TEST_CASE("snapshot places: a client has more time for a large database") {
  SnapshotPlaces places;
  const base::Instant begun, deadline = begun + 5 * SnapshotPlaces::kLongest;
  places.come(1, begun);
  REQUIRE(places.decide(begun, 10'000'000'000).begin.size() == 1);
  places.taking(1, deadline - 1s);
  CHECK(places.decide(deadline - 1s).end.empty());
  CHECK(places.decide(deadline).end == std::vector<std::pair<Id, Why>>{{1, Why::kTooLong}});
}

TEST_CASE("snapshot places: who waits too long, or behind too many, is refused") {
  Clients c;
  c.come(SnapshotPlaces::kMost + 1);
  const auto keep_taking = [&] {
    for (Id id = 1; id <= SnapshotPlaces::kMost; ++id) c.places.taking(id, c.now);
  };
  while (c.now < base::Instant() + SnapshotPlaces::kLongestWait - 500ms) {
    keep_taking();
    REQUIRE(c.after(500ms).end.empty());
  }
  keep_taking();
  CHECK(c.after(500ms).end == std::vector<std::pair<Id, Why>>{{17, Why::kNoPlace}});
  keep_taking();
  for (std::size_t i = 0; i < SnapshotPlaces::kMostWaiting; ++i) c.places.come(c.next++, c.now);
  CHECK(c.after(0ms).end.empty());
  c.places.come(c.next++, c.now);
  CHECK(c.after(0ms).end == std::vector<std::pair<Id, Why>>{{18, Why::kNoPlace}});
}

}  // namespace etcdpp::server
