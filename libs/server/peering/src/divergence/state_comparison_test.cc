#include <etcdpp/peering/state_comparison.h>

#include <doctest/doctest.h>

using namespace etcdpp::server;

namespace {

StateSums::Told told(std::uint64_t epoch, std::uint64_t index, std::uint64_t sum) { return {epoch, {{index, sum}}}; }

}  // namespace

TEST_CASE("state comparison: members may begin with different sums, and only changes of the difference count") {
  StateComparison comparison;
  CHECK_FALSE(comparison.compare(told(1, 32, 100), {{2, told(7, 32, 500)}, {3, told(8, 32, 0)}}, 3).self);
  const auto same = comparison.compare(told(1, 64, 130), {{2, told(7, 64, 530)}, {3, told(8, 64, 30)}}, 3);
  CHECK_FALSE(same.self);
  CHECK_FALSE(same.unclear);
  CHECK(same.others.empty());
}

TEST_CASE("state comparison: who differs from a majority has diverged") {
  StateComparison comparison;
  comparison.compare(told(1, 32, 100), {{2, told(7, 32, 500)}, {3, told(8, 32, 0)}}, 3);
  SUBCASE("this member") {
    // The others have added 30, and this one 31.
    CHECK(comparison.compare(told(1, 64, 131), {{2, told(7, 64, 530)}, {3, told(8, 64, 30)}}, 3).self);
  }
  SUBCASE("another member") {
    const auto finding = comparison.compare(told(1, 64, 130), {{2, told(7, 64, 530)}, {3, told(8, 64, 31)}}, 3);
    CHECK_FALSE(finding.self);
    CHECK(finding.others == std::vector<etcdpp::raft::NodeId>{3});
  }
  SUBCASE("nobody can tell") {
    CHECK(comparison.compare(told(1, 64, 130), {{2, told(7, 64, 531)}}, 3).unclear);
    CHECK(comparison.compare(told(1, 96, 130), {{2, told(7, 96, 532)}, {3, told(8, 96, 33)}}, 3).unclear);
  }
  SUBCASE("a member that was restarted has a new beginning") {
    const auto finding = comparison.compare(told(1, 64, 130), {{2, told(9, 64, 3)}, {3, told(8, 64, 30)}}, 3);
    CHECK_FALSE(finding.self);
    CHECK(finding.others.empty());
    CHECK_FALSE(finding.unclear);
  }
}

TEST_CASE("state comparison: without a common index, nothing is compared") {
  StateComparison comparison;
  comparison.compare(told(1, 32, 100), {{2, told(7, 32, 500)}}, 2);
  const auto finding = comparison.compare(told(1, 64, 131), {{2, told(7, 640, 530)}}, 2);
  CHECK_FALSE(finding.unclear);
}

TEST_CASE("state comparison: a change between the sums of the first answer counts") {
  StateComparison comparison;
  const StateSums::Told own{1, {{48, 131}, {32, 100}}};
  CHECK(comparison.compare(own, {{2, {7, {{32, 500}, {48, 530}}}}, {3, {8, {{48, 30}, {32, 0}}}}}, 3).self);
}
