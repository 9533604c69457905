#include "quota_forecast.h"

#include <algorithm>
#include <functional>

#include <doctest/doctest.h>

namespace etcdpp::server {
namespace {

constexpr double kForecastQuota = 1e9;

struct FirstWarning {
  int second = -1;  ///< -1 if there was none
  double full_in_seconds = 0;
};

/// Plays a store whose size is `share_at(second)` of the quota. It is compacted every `period` seconds, or never if
/// that is 0. Warnings count from the second `from` on.
FirstWarning first_warning(int from, int until, int period, const std::function<double(int)>& share_at,
                           base::Duration retention = {}) {
  QuotaForecast forecast(static_cast<std::uint64_t>(kForecastQuota), retention);
  for (int t = 0; t <= until; ++t) {
    const base::Instant now{std::chrono::seconds(t)};
    forecast.add(now, static_cast<std::uint64_t>(share_at(t) * kForecastQuota), period == 0 ? -1 : 1 + t / period);
    if (t < from || t % (1 + until / 500) != 0) continue;
    if (const auto warning = forecast.warning(now)) return {t, warning->full_in_seconds};
  }
  return {};
}

}  // namespace

TEST_CASE("quota forecast: constant growth is announced early, with the right time") {
  const FirstWarning fast = first_warning(0, 400, 0, [](int t) { return t / 600.0; });
  CHECK(fast.second == 20);
  CHECK(fast.full_in_seconds == doctest::Approx(580).epsilon(0.01));
  const FirstWarning slow = first_warning(0, 60'000, 0, [](int t) { return t / 120'000.0; });
  CHECK(slow.second == doctest::Approx(120'000 - 86'400).epsilon(0.05));
}

TEST_CASE("quota forecast: a steady cycle of writes and compactions raises no warning") {
  for (const int period : {2, 7, 30, 61, 300, 3600}) {
    CAPTURE(period);
    const auto sawtooth = [period](int t) { return 0.2 + 0.5 * (t % period) / period; };
    CHECK(first_warning(period, 20 * period, period, sawtooth).second == -1);
    CHECK(first_warning(0, 20 * period, period, sawtooth, std::chrono::seconds(period)).second == -1);
  }
}

TEST_CASE("quota forecast: a restart or a rise in load under Kubernetes raises no warning") {
  // Each compaction keeps the history of the last five minutes.
  for (const int begin : {-600, 1500, 1600, 1750}) {
    CAPTURE(begin);
    const auto share = [begin](int t) { return 0.1 + std::clamp(t - begin, 0, 300 + t % 300) / 2000.0; };
    CHECK(first_warning(0, 6000, 300, share).second == -1);
  }
}

TEST_CASE("quota forecast: growth beneath a cycle is found") {
  const FirstWarning found = first_warning(0, 9000, 300, [](int t) { return t / 20'000.0 + (t % 300) / 6000.0; });
  CHECK(found.second > 0);
  CHECK(found.second < 4000);
}

TEST_CASE("quota forecast: growth that outruns the next compaction is announced at once") {
  CHECK(first_warning(0, 200, 300, [](int t) { return t / 200.0; }).second == 20);
}

TEST_CASE("quota forecast: a store that is no longer compacted gets a warning") {
  CHECK(first_warning(0, 1500, 1'000'000, [](int t) { return t / 3000.0; }).second > 0);
}

TEST_CASE("quota forecast: a burst raises no warning, and a warning ends after the growth") {
  CHECK(first_warning(0, 400, 0, [](int t) { return std::clamp(t - 100, 0, 8) / 16.0; }).second == -1);
  CHECK(first_warning(85, 400, 0, [](int t) { return std::min(t, 60) / 100.0; }).second == -1);
}

TEST_CASE("quota forecast: without a quota there is no warning") {
  QuotaForecast forecast(0, {});
  base::Instant now{};
  for (std::uint64_t bytes = 0; bytes < 60; ++bytes) forecast.add(now += std::chrono::seconds(1), bytes, -1);
  CHECK(!forecast.warning(now).has_value());
}

}  // namespace etcdpp::server
