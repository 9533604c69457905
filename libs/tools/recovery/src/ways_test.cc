#include <etcdpp/recovery/ways.h>

#include <doctest/doctest.h>

namespace etcdpp::recovery {

namespace {

MemberFiles log_with(std::vector<TermRun> runs, raft::Index commit) {
  MemberFiles files{.directory = "log", .log = LogFacts{}, .databases = {}, .unreadable = {}};
  files.log->runs = std::move(runs);
  files.log->commit = commit;
  return files;
}

void add_state(MemberFiles& files, Place applied, std::int64_t revision, const std::string& damage = "") {
  DatabaseFacts database{.path = "db", .state = {}};
  database.state.consistent_index = applied.index;
  database.state.term = applied.term;
  database.state.revision = revision;
  database.state.damage = damage;
  files.databases.push_back(database);
}

/// "begin-end" of each way, and the logs that it uses.
std::string text_of_ways(const std::vector<MemberFiles>& members) {
  std::string text;
  for (const Way& way : find_ways(members)) {
    text += std::to_string(way.begin.index) + "-" + std::to_string(way.end()) + "(";
    for (const LogPart& part : way.parts) text += std::to_string(part.member);
    text += ") ";
  }
  return text;
}

}  // namespace

TEST_CASE("recovery ways: an archive, and the log of the member that goes on") {
  std::vector<MemberFiles> members{log_with({{1, 50, 1}, {51, 100, 2}}, 98), log_with({{81, 130, 2}}, 128)};
  add_state(members[0], {2, 60}, 40);
  add_state(members[1], {2, 120}, 90);
  CHECK(text_of_ways(members) == "0-130(01) 60-130(01) 120-130(1) ");
}

TEST_CASE("recovery ways: a database is needed behind a gap, and a damaged one is not used") {
  std::vector<MemberFiles> members{log_with({{1, 50, 1}, {71, 100, 1}}, 100)};
  add_state(members[0], {1, 60}, 55);
  add_state(members[0], {1, 90}, 80);
  add_state(members[0], {1, 75}, 70, "a page is damaged");
  CHECK(text_of_ways(members) == "0-50(0) 60-60() 90-100(0) ");
}

TEST_CASE("recovery ways: entries of a former leader that nobody committed are not part of the past") {
  // The first log has entries that a newer leader has replaced; the second one begins behind them.
  std::vector<MemberFiles> members{log_with({{1, 50, 1}}, 40), log_with({{61, 90, 3}}, 90)};
  add_state(members[1], {3, 70}, 60);
  CHECK(text_of_ways(members) == "0-40(0) 70-90(1) ");
}

TEST_CASE("recovery ways: the log of a restored member leads nowhere without its database") {
  std::vector<MemberFiles> members{log_with({{1, 50, 1}}, 50)};
  members[0].log->restored = true;
  CHECK(text_of_ways(members).empty());
  add_state(members[0], {1, 3}, 1000);
  CHECK(text_of_ways(members) == "3-50(0) ");
}

}  // namespace etcdpp::recovery
