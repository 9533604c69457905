// Reads logs that a real etcd wrote, intact and damaged.

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include <etcdpp/inspect/log/dump.h>
#include <support/recorded_sample.h>

using namespace etcdpp;

TEST_CASE("samples: the dump's verdict names each damage and its byte") {
  struct Case {
    const char* name;
    inspect::log::Ending ending;
    const char* place;
  };
  using inspect::log::Ending;
  const Case cases[] = {
      {"intact", Ending::kIntact, "ends at byte 4656 of"},
      {"torn-zero-sectors", Ending::kTornTail, "crc mismatch at byte 1568 of"},
      {"torn-hole-sector-mid-record", Ending::kTornTail, "crc mismatch at byte 1568 of"},
      {"torn-truncated", Ending::kTornTail, "beyond the end of the file at byte 1568 of"},
      {"torn-short-length", Ending::kTornTail, "within a length word at byte 1568 of"},
      {"torn-length-only", Ending::kTornTail, "without a valid record at byte 1568 of"},
      {"torn-length-too-big", Ending::kTornTail, "beyond the end of the file at byte 1568 of"},
      {"garbage-after-tail", Ending::kTornTail, "beyond the end of the file at byte 4656 of"},
      {"garbage-beyond-zero-gap", Ending::kHiddenData, "data after it at byte 6192"},
      {"zero-length-mid", Ending::kHiddenData, "zero length word at byte 664 of"},
      {"crc-last-entry", Ending::kDamaged, "crc mismatch at byte 1568 of"},
      {"crc-mid", Ending::kDamaged, "crc mismatch at byte 664 of"},
      {"badproto-last", Ending::kDamaged, "without a valid record at byte 4624 of"},
  };
  for (const Case& each : cases) {
    CAPTURE(std::string(each.name));
    const test::Folder folder;
    if (!test::unpack_sample(folder, std::string("c-wal-damage/") + each.name + ".wal.tar.gz")) return;
    std::string out;
    const std::vector<std::string> paths = {folder / "member/wal"};
    const auto ending = inspect::log::dump(base::posix_env(), paths, {}, {}, [&](base::BytesView piece) {
      out += piece;
      return true;
    });
    REQUIRE(ending);
    CHECK(*ending == each.ending);
    CHECK(out.find(each.place, out.find("verdict: ")) != std::string::npos);
  }
}

TEST_CASE("samples: the members and the version of an etcd 3.5 are read off its log") {
  const std::string folder = "../shared/testdata/field/v2-requests";
  if (!std::filesystem::exists(folder)) {
    MESSAGE("SKIPPED: ", folder, " is not there; no log of etcd 3.5 is read");
    return;
  }
  std::string out;
  const std::vector<std::string> paths = {folder};
  const auto ending = inspect::log::dump(base::posix_env(), paths, {}, {}, [&](base::BytesView piece) {
    out += piece;
    return true;
  });
  REQUIRE(ending);
  CHECK(*ending == inspect::log::Ending::kIntact);
  CHECK(out.find(R"(method="PUT" path="/0/members/3b7eaae1345643c9/attributes" value="{\"name\":\"default\")") != std::string::npos);
  CHECK(out.find(R"(method="PUT" path="/0/version" value="3.5.0")") != std::string::npos);
}
