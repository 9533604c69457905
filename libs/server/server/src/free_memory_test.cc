#include "free_memory.h"

#include <vector>

#include <doctest/doctest.h>

using namespace etcdpp::server;

TEST_CASE("memory is released when a peak has stopped growing, and more and more rarely afterwards") {
  PeakWatch watch;
  constexpr std::size_t kMegabyte = 1u << 20;
  for (const std::size_t growing : {50, 100, 300, 900}) CHECK(!watch.is_over(growing * kMegabyte));
  std::vector<int> released;
  for (int second = 1; second <= 40; ++second)
    if (watch.is_over((900 + static_cast<std::size_t>(second % 2)) * kMegabyte)) released.push_back(second);
  CHECK(released == std::vector<int>{1, 3, 6, 10, 15, 21, 28, 36});
  CHECK(!watch.is_over(1200 * kMegabyte));
  CHECK(watch.is_over(1200 * kMegabyte));
}
