#include "trend.h"

#include <algorithm>
#include <functional>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

double leak_after(int seconds, const std::function<int(int)>& count_at) {
  Trend trend;
  for (int t = 0; t <= seconds; ++t) trend.add(base::Instant(std::chrono::seconds(t)), count_at(t));
  return leak_per_second(trend, base::Instant(std::chrono::seconds(seconds)));
}

}  // namespace

TEST_CASE("trend: a count that keeps growing is a leak, however slowly it grows") {
  CHECK(leak_after(25, [](int t) { return 100 * t; }) == doctest::Approx(100));
  CHECK(leak_after(200'000, [](int t) { return t / 100; }) * 1e4 == doctest::Approx(100).epsilon(0.25));
}

TEST_CASE("trend: a burst, a plateau, a cycle and a small change are no leaks") {
  CHECK(leak_after(15, [](int t) { return 10'000 * t; }) == 0);
  CHECK(leak_after(600, [](int t) { return t < 300 ? 0 : 100'000; }) == 0);
  CHECK(leak_after(600, [](int t) { return 100 * std::min(t, 400); }) == 0);
  CHECK(leak_after(600, [](int t) { return 10'000 * (t % 7); }) == 0);
  CHECK(leak_after(600, [](int t) { return t; }) == 0);
  CHECK(leak_after(600, [](int t) { return 100'000 + 10 * t; }) == 0);
}

TEST_CASE("trend: the samples of a year stay within the limit, and still show growth") {
  Trend trend;
  base::Instant now{};
  for (int i = 0; i < 110'000; ++i) trend.add(now += std::chrono::minutes(5), i);
  CHECK(trend.steady_growth(now, Trend::kMaxWindow).has_value());
}

}  // namespace etcdpp::server
