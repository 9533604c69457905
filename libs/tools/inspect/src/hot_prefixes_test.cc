#include <etcdpp/inspect/hot_prefixes.h>

#include <doctest/doctest.h>

using etcdpp::inspect::HotPrefixes;

TEST_CASE("hot prefixes: a prefix ends with the last slash, or before the first digit") {
  CHECK(HotPrefixes::prefix_of("/registry/pods/shop/web-1") == "/registry/pods/shop/");
  CHECK(HotPrefixes::prefix_of("user17") == "user");
  CHECK(HotPrefixes::prefix_of("") == "");
}

TEST_CASE("hot prefixes: few prefixes are counted exactly") {
  HotPrefixes prefixes;
  for (int i = 0; i < 300; ++i) prefixes.add("/" + std::to_string(i % 3) + "/x", 10);
  prefixes.add("/2/y", 5);
  const auto hottest = prefixes.hottest(2);
  REQUIRE(hottest.size() == 2);
  CHECK(hottest[0].first == "/2/");
  CHECK(hottest[0].second.writes == 101);
  CHECK(hottest[0].second.bytes == 1005);
  CHECK(hottest[1].first == "/0/");
}

TEST_CASE("hot prefixes: a busy prefix is found even if it begins late, among more prefixes than there are counters") {
  HotPrefixes prefixes;
  const auto others = [&](std::size_t from, std::size_t to, int writes) {
    for (std::size_t i = from; i < to; ++i)
      for (int n = 0; n < writes; ++n) prefixes.add("/other" + std::to_string(i) + "/x", 1);
  };
  others(0, HotPrefixes::kMost, 3);
  std::uint64_t late = 0;
  for (std::size_t i = 0; i < 10 * HotPrefixes::kMost; ++i) {
    prefixes.add("/new" + std::to_string(i) + "/x", 1);
    if (i % 20 == 0) prefixes.add("/late/x", 1), ++late;
  }
  const auto hottest = prefixes.hottest(1);
  REQUIRE(hottest.size() == 1);
  CHECK(hottest[0].first == "/late/");
  CHECK(hottest[0].second.writes <= late);
  CHECK(hottest[0].second.writes > late / 2);
}
