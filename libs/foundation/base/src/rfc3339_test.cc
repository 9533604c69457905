#include <etcdpp/base/rfc3339.h>

#include <doctest/doctest.h>

using namespace etcdpp;

TEST_CASE("rfc3339: a time is written in UTC, and read back") {
  CHECK(base::rfc3339(0) == "1970-01-01T00:00:00.000Z");
  CHECK(base::rfc3339(1'709'210'096'789) == "2024-02-29T12:34:56.789Z");
  for (const std::int64_t time : {std::int64_t{0}, std::int64_t{1'709'210'096'789}, std::int64_t{4'102'444'799'999}, std::int64_t{-1}}) CHECK(base::parse_rfc3339(base::rfc3339(time)) == time);
}

TEST_CASE("rfc3339: offsets and digits after the seconds count") {
  const std::int64_t noon = 1'709'208'000'000;
  CHECK(base::parse_rfc3339("2024-02-29T12:00:00Z") == noon);
  CHECK(base::parse_rfc3339("2024-02-29t13:30:00+01:30") == noon);
  CHECK(base::parse_rfc3339("2024-02-28T23:00:00-13:00") == noon);
  CHECK(base::parse_rfc3339("2024-02-29T12:00:00.5Z") == noon + 500);
  CHECK(base::parse_rfc3339("2024-02-29T12:00:00.123999999Z") == noon + 123);
}

TEST_CASE("rfc3339: anything else is no time") {
  for (const char* text : {"", "now", "2024-02-30T12:00:00Z", "2024-13-01T12:00:00Z", "2024-02-29", "2024-02-29T12:00:00", "2024-02-29 12:00:00Z", "2024-02-29T12:00:00.Z",
                           "2024-02-29T12:00:00Z ", "2024-2-29T12:00:00Z", "2024-02-29T24:00:00Z", "2024-02-29T12:00:00+1:00", "2024-02-29T12:00:00.1234567890Z"})
    CHECK_MESSAGE(!base::parse_rfc3339(text), text);
}
