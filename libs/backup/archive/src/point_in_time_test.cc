#include <etcdpp/archive/point_in_time.h>

#include <doctest/doctest.h>

namespace etcdpp::archive {
namespace {

/// Entry N is committed at second N, and makes revision N.
struct RecordedTimes {
  void record(std::uint64_t member, std::int64_t first, std::int64_t last, std::int64_t clock_offset = 0) {
    for (std::int64_t entry = first; entry <= last; ++entry)
      records.push_back({member, {(entry + clock_offset) * 1000, static_cast<std::uint64_t>(entry), entry}});
  }
  PointInTime at(std::int64_t second) const { return find_point_in_time(records, second * 1000 + 500); }

  std::vector<TimeRecord> records;
};

TEST_CASE("point in time: no mix of wrong clocks restores a later state than one correct clock") {
  for (const std::int64_t second : {-60, 0, 60})
    for (const std::int64_t third : {-60, 0, 60}) {
      RecordedTimes times;
      times.record(1, 100, 400);
      times.record(2, 100, 400, second);
      times.record(3, 100, 400, third);
      const PointInTime point = times.at(250);
      CHECK(point.before->revision == (second > 0 || third > 0 ? 190 : 250));
      CHECK(point.after->revision == point.before->revision + 1);
      CHECK(point.uncertainty.empty() == (second == 0 && third == 0));
    }
}

TEST_CASE_FIXTURE(RecordedTimes, "point in time: the uncertainty names the difference and both revisions") {
  record(1, 100, 400);
  record(2, 100, 400, -60);
  CHECK(at(250).uncertainty.contains("member 1 recorded the same writes about 60 s later than member 2"));
  CHECK(at(250).uncertainty.contains("between 250 and 310"));
  CHECK_FALSE(at(10).before);
}

TEST_CASE_FIXTURE(RecordedTimes, "point in time: members that were down, have left or joined later have no vote") {
  record(1, 100, 400);
  record(2, 100, 150);
  record(2, 300, 400);
  record(3, 100, 120);
  record(4, 350, 400);
  CHECK(at(250).before->revision == 250);
  CHECK(at(250).uncertainty.empty());
}

TEST_CASE_FIXTURE(RecordedTimes, "point in time: a majority outvotes a member that was catching up") {
  record(1, 100, 200);
  record(2, 100, 150);
  record(2, 200, 200, 100);
  CHECK(at(250).before->revision == 150);
  record(3, 100, 200);
  CHECK(at(250).before->revision == 200);
}

TEST_CASE_FIXTURE(RecordedTimes, "point in time: a time that a clock showed twice means its first occurrence") {
  record(1, 100, 260);
  record(1, 261, 400, -60);
  CHECK(at(250).before->revision == 250);
  CHECK(at(250).uncertainty.contains("between 250 and 310"));
}

}  // namespace
}  // namespace etcdpp::archive
