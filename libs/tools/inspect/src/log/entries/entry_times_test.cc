#include <etcdpp/inspect/log/entry_times.h>

#include <doctest/doctest.h>

namespace etcdpp::inspect::log {
namespace {

TEST_CASE("entry times: a member that was down does not delay an entry") {
  EntryTimes::Records records;
  records[1] = {{20, 60'000}, {10, 50'000}, {30, 70'000}};
  records[2] = {{5, 10'000}, {15, 900'000}, {40, 901'000}};
  const EntryTimes times(records);
  CHECK(times.at(11)->time == 60'000);
  CHECK(times.at(20)->not_before.value() == 49'000);
  CHECK(!times.at(5)->not_before);
  CHECK(times.at(31)->time == 901'000);
  CHECK(!times.at(41));

  const NumberRange range = times.indices({60'000, 70'000});
  CHECK(range.from == 11);
  CHECK(range.to == 30);
  CHECK(times.indices({61'000, 62'000}).to == 0);
}

TEST_CASE("entry times: a clock that was set back gives no lower bound") {
  EntryTimes::Records records;
  records[1] = {{10, 50'000}, {20, 20'000}, {30, 21'000}};
  CHECK(!EntryTimes(records).at(15)->not_before);
}

}  // namespace
}  // namespace etcdpp::inspect::log
