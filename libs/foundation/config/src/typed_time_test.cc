#include <etcdpp/config/typed_time.h>

#include <array>
#include <chrono>
#include <ctime>
#include <random>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/config/duration.h>
#include <etcdpp/config/posix_flags.h>

namespace etcdpp::config {
namespace {

constexpr std::int64_t kMondayEvening = 1'798'499'151'000;  // 2026-12-28T23:05:51Z

std::int64_t time_of(const std::string& text) {
  const auto time = parse_time("--since", text, kMondayEvening);
  REQUIRE_MESSAGE(time, text);
  return time->wall_milliseconds;
}

std::string refusal_of_time(const std::string& text) {
  const auto time = parse_time("--since", text, kMondayEvening);
  REQUIRE_FALSE_MESSAGE(time, text);
  return time.error().context;
}

TEST_CASE("typed time: a duration takes days, and still needs a unit") {
  using namespace std::chrono_literals;
  CHECK(parse_duration("7d").value() == 168h);
  CHECK(parse_duration("1d12h30m").value() == 36h + 30min);
  CHECK(parse_duration("1.5d").value() == 36h);
  CHECK(parse_duration("0").value() == 0s);
  for (const char* bad : {"", "7", "d", "1d2", "1d-2h", "7 d", "1w", "106752d"}) CHECK_FALSE(parse_duration(bad));
  CHECK_FALSE(parse_go_duration("1d"));
  CHECK_FALSE(parse_days("-1d"));
}

TEST_CASE("typed time: only the flags that etcd lacks take days") {
  Flags flags({{"ours", 0, FlagKind::kOwnDuration, "1d", ""}, {"theirs", 0, FlagKind::kDuration, "5s", ""}});
  CHECK(flags.set("ours", "30d"));
  CHECK(flags.duration("ours") == std::chrono::days(30));
  CHECK(flags.set("ours", "30").error().contains("such as 90s, 36h or 7d"));
  CHECK(flags.set("theirs", "30d").error().ends_with("time: unknown unit \"d\" in duration \"30d\""));
}

TEST_CASE("typed time: the usual ways to write one moment") {
  for (const char* text : {"2026-12-28T23:05:51Z",
                           "2026-12-28t23:05:51z",
                           "2026-12-28 23:05:51+00:00",
                           "2026-12-29T00:05:51+0100",
                           "2026-12-29 00:05:51+01",
                           "2026-12-29 04:35:51 +05:30",
                           "2026-12-28 23:05:51 UTC",
                           "2026-12-28 18:05:51 -0500 EST",
                           "2026-12-29 03:05:51 +0400 +04",
                           "2026-12-28 23:05:51.000 +0000 UTC",
                           "2026-12-29 0:05:51 UTC+01:00",
                           "2026/12/28 23:05:51 GMT",
                           "20261228T230551Z",
                           "2026-12-28T230551.000Z",
                           "Mon 2026-12-28 23:05:51 UTC",
                           "Mon, 28 Dec 2026 23:05:51 +0000",
                           "Mon Dec 28 23:05:51 UTC 2026",
                           "Mon Dec 28 11:05:51 PM UTC 2026",
                           "Tue Dec 29 12:05:51 AM +01 2026",
                           "Tue Dec 29 00:05:51 2026 +0100",
                           "December 28, 2026 11:05:51 pm GMT",
                           " 2026-12-28T23:05:51Z\r\n",
                           "@1798499151"})
    CHECK_MESSAGE(time_of(text) == kMondayEvening, text);
  CHECK(time_of("2026-12-28T23:05Z") == kMondayEvening - 51'000);
  CHECK(time_of("2026-12-28T23:05:51,123999999+00:00") == kMondayEvening + 123);
  CHECK(time_of("2026-12-28 23:05:51.5+00") == kMondayEvening + 500);
  CHECK(time_of("1d1s") == kMondayEvening - 86'401'000);
  CHECK(parse_time("", "1d", 0)->is_relative);
  CHECK_FALSE(parse_time("", "@5", 0)->is_relative);
}

TEST_CASE("typed time: what is ambiguous or impossible is refused") {
  for (const char* text :
       {"2026-12-28 23:05:51", "2026-12-28T23:05", "2026-12-28 23:05:51 CST", "Mon Dec 28 23:05:51 IST 2026"})
    CHECK(refusal_of_time(text).ends_with("an offset such as +01:00"));
  for (const char* text :
       {"", "10", "-10m", "@", "@1e3", "2026-12-28", "2026-12-28+01:00", "01/02/2026 10:00 UTC", "2026-02-30T00:00:00Z",
        "2026-12-28T24:00:00Z", "2026-12-28T23:05:51+1", "2026-12-28T23:05:51Z+01:00", "2026-12-28 23:05:51 +0100 UTC",
        "2026-12-28 23:05:51 +0100 +02", "2026-12-28 11:05:51 +0100 PM", "2026-12-28 23:05:51 PM UTC",
        "2026-12-28 23:05:51 UTC +0100", "Tue, 28 Dec 2026 23:05:51 GMT", "28 2026 23:05:51 GMT"})
    CHECK(refusal_of_time(text).starts_with("--since is a time such as"));
}

TEST_CASE("typed time: it reads back what strftime prints") {
  std::mt19937_64 random(75);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must be repeatable
  for (int i = 0; i < 500; ++i) {
    const auto seconds = static_cast<std::time_t>(random() % 4'000'000'000);
    const long offset = (static_cast<long>(random() % 105) - 48) * 900;
    const std::time_t shifted = seconds + offset;
    std::tm local{};
    ::gmtime_r(&shifted, &local);
    local.tm_gmtoff = offset;
    std::array<char, 512> printed{};
    std::strftime(printed.data(), printed.size(),
                  "%FT%T%z|%Y%m%dT%H%M%S%z|%a, %d %b %Y %T %z|%a %b %e %r %z %Y|%a %b %e %T %Y %z|%B %e, %Y %r GMT%z|",
                  &local);
    for (std::string rest = printed.data(); !rest.empty(); rest.erase(0, rest.find('|') + 1))
      CHECK_MESSAGE(time_of(rest.substr(0, rest.find('|'))) == seconds * 1000, rest);
  }
}

}  // namespace
}  // namespace etcdpp::config
