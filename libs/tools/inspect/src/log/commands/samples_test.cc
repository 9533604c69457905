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
    const char* words;  // before the position
  };
  using inspect::log::Ending;
  const Case cases[] = {
      {"intact", Ending::kIntact, "ends"},
      {"torn-zero-sectors", Ending::kTornTail, "crc mismatch"},
      {"torn-hole-sector-mid-record", Ending::kTornTail, "crc mismatch"},
      {"torn-truncated", Ending::kTornTail, "beyond the end of the file"},
      {"torn-short-length", Ending::kTornTail, "within a length word"},
      {"torn-length-only", Ending::kTornTail, "without a valid record"},
      {"torn-length-too-big", Ending::kTornTail, "beyond the end of the file"},
      {"garbage-after-tail", Ending::kTornTail, "beyond the end of the file"},
      {"garbage-beyond-zero-gap", Ending::kHiddenData, "data after it"},
      {"zero-length-mid", Ending::kHiddenData, "zero length word"},
      {"crc-last-entry", Ending::kDamaged, "crc mismatch"},
      {"crc-mid", Ending::kDamaged, "crc mismatch"},
      {"badproto-last", Ending::kDamaged, "without a valid record"},
  };
  for (const Case& each : cases) {
    CAPTURE(std::string(each.name));
    const test::Folder folder;
    const std::string name = each.name;
    test::unpack_sample(folder.path(), "wal-damage/" + name + ".tar.gz");
    std::string out;
    const std::vector<std::string> paths = {folder / "member/wal"};
    const auto ending = inspect::log::dump(base::posix_env(), paths, {}, {}, [&](base::BytesView piece) {
      out += piece;
      return true;
    });
    REQUIRE(ending);
    CHECK(*ending == each.ending);
    const std::string position = name == "garbage-beyond-zero-gap"
                                     ? std::to_string(test::sample_number("wal-damage", "hidden_garbage"))
                                     : std::to_string(test::sample_number("wal-damage", name + ".valid_bytes")) + " of";
    CHECK(out.find(each.words + (" at byte " + position), out.find("verdict: ")) != std::string::npos);
  }
}

TEST_CASE("samples: the members and the version of an etcd 3.5 are read off its log") {
  const test::Folder folder;
  test::unpack_sample(folder.path(), "stale-db-3.5/datadir.tar.gz");
  const std::string member = base::hex(test::sample_number("stale-db-3.5", "member_id"));
  std::string out;
  const std::vector<std::string> paths = {folder / "member/wal"};
  const auto ending = inspect::log::dump(base::posix_env(), paths, {}, {}, [&](base::BytesView piece) {
    out += piece;
    return true;
  });
  REQUIRE(ending);
  CHECK(*ending == inspect::log::Ending::kIntact);
  CHECK(out.find(R"(method="PUT" path="/0/members/)" + member + R"(/attributes" value="{\"name\":\"s1\")") != std::string::npos);
  CHECK(out.find(R"(method="PUT" path="/0/version" value="3.5.0")") != std::string::npos);
}
