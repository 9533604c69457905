#include <etcdpp/recovery/choice.h>

#include <doctest/doctest.h>

#include <etcdpp/recovery/errc.h>

namespace etcdpp::recovery {

namespace {

constexpr std::uint64_t kCluster = 0xc1;

/// A member of a cluster of three, whose log has these entries.
MemberFiles member_with(std::uint64_t id, std::vector<TermRun> runs, raft::Index commit = 0) {
  MemberFiles files{.directory = "m" + std::to_string(id), .log = LogFacts{}, .databases = {}, .unreadable = {}};
  files.log->member_id = id;
  files.log->cluster_id = kCluster;
  files.log->runs = std::move(runs);
  files.log->commit = commit;
  return files;
}

MemberFiles& add_database(MemberFiles& files, Place applied, const std::string& damage = "") {
  DatabaseFacts database{.path = files.directory + "/db", .state = {}};
  database.state.consistent_index = applied.index;
  database.state.term = applied.term;
  database.state.damage = damage;
  for (std::uint64_t id = 1; id <= 3; ++id) database.state.members.push_back({id, "m" + std::to_string(id), false});
  files.databases.push_back(database);
  return files;
}

std::string text_of(const std::vector<LogPart>& parts) {
  std::string text;
  for (const LogPart& part : parts) text += std::to_string(part.member) + ":" + std::to_string(part.first) + "-" + std::to_string(part.last) + " ";
  return text;
}

Choice must_choose(const std::vector<MemberFiles>& members) {
  const auto choice = choose(members);
  REQUIRE_MESSAGE(choice.has_value(), (choice ? "" : choice.error().message()));
  return *choice;
}

}  // namespace

TEST_CASE("recovery choice: a newer term wins over a longer log, and entries behind the commit index count") {
  std::vector<MemberFiles> members{member_with(1, {{1, 90, 2}}, 50), member_with(2, {{1, 60, 2}, {61, 70, 3}}, 55)};
  add_database(members[0], {2, 50});
  add_database(members[1], {2, 52});
  const Choice choice = must_choose(members);
  CHECK(choice.member == 1);
  CHECK(choice.end == Place{3, 70});
  CHECK(choice.database->member == 1);
  CHECK(text_of(choice.parts) == "1:53-70 ");
}

TEST_CASE("recovery choice: the entries that one log has lost come from another one") {
  std::vector<MemberFiles> members{member_with(1, {{1, 20, 1}, {41, 100, 2}}), member_with(2, {{10, 30, 1}, {31, 60, 2}})};
  add_database(members[1], {1, 15});
  const Choice choice = must_choose(members);
  CHECK(choice.end == Place{2, 100});
  // Entry 41 is in both logs with the same term, so they agree in what comes before.
  CHECK(text_of(choice.parts) == "1:16-40 0:41-100 ");
}

TEST_CASE("recovery choice: an entry of another term does not fill a gap") {
  std::vector<MemberFiles> members{member_with(1, {{1, 20, 1}, {41, 100, 3}}), member_with(2, {{10, 60, 1}})};
  add_database(members[1], {1, 15});
  const Choice choice = must_choose(members);
  CHECK(choice.end == Place{1, 60});
  CHECK(choice.newest == Place{3, 100});
  CHECK(choice.member == 1);
}

TEST_CASE("recovery choice: a damaged database is replaced by that of another member, then by the log, and used last") {
  std::vector<MemberFiles> members{member_with(1, {{1, 100, 1}}), member_with(2, {{1, 80, 1}})};
  add_database(members[0], {1, 100}, "page 7");
  add_database(members[1], {1, 70});
  CHECK(must_choose(members).database->member == 1);
  CHECK(text_of(must_choose(members).parts) == "0:71-100 ");

  members[1].databases.clear();
  Choice choice = must_choose(members);
  CHECK_FALSE(choice.database);
  CHECK(text_of(choice.parts) == "0:1-100 ");

  members[0].log->restored = members[1].log->restored = true;
  choice = must_choose(members);
  CHECK(choice.salvage);
  CHECK(choice.parts.empty());
}

TEST_CASE("recovery choice: a database that is newer than every log is enough") {
  std::vector<MemberFiles> members{member_with(1, {{1, 40, 1}})};
  add_database(members[0], {2, 60});
  const Choice choice = must_choose(members);
  CHECK(choice.end == Place{2, 60});
  CHECK(choice.parts.empty());
}

TEST_CASE("recovery choice: a database of another history is not continued") {
  std::vector<MemberFiles> members{member_with(1, {{1, 50, 1}, {51, 99, 3}}), member_with(2, {})};
  add_database(members[0], {1, 50});
  add_database(members[1], {2, 60});  // entry 60 has term 3 in the log
  const Choice choice = must_choose(members);
  CHECK(choice.database->member == 0);
  CHECK(text_of(choice.parts) == "0:51-99 ");
}

TEST_CASE("recovery choice: a removal that is not committed does not make one log of three enough") {
  std::vector<MemberFiles> members{member_with(1, {{1, 50, 1}}, 49)};
  add_database(members[0], {1, 10});
  members[0].log->changes = {{{1, 50}, raft::ConfChangeType::kRemoveNode, 3}};
  CHECK_FALSE(completeness(members, must_choose(members)).certain());
  members[0].log->commit = 50;
  CHECK(completeness(members, must_choose(members)).certain());
}

TEST_CASE("recovery choice: without a beginning there is an error that names the directories") {
  const auto choice = choose({member_with(1, {{40, 50, 1}})});
  REQUIRE_FALSE(choice);
  CHECK(choice.error().code == Errc::kNoData);
  CHECK(choice.error().message().find("m1") != std::string::npos);
}

TEST_CASE("recovery choice: nothing acknowledged can be missing if every majority has a sound log here") {
  std::vector<MemberFiles> members{member_with(1, {{1, 50, 1}})};
  add_database(members[0], {1, 10});
  CHECK_FALSE(completeness(members, must_choose(members)).certain());
  members.push_back(member_with(2, {{1, 45, 1}}));
  CHECK(completeness(members, must_choose(members)).certain());
  members[1].log->may_be_cut = true;
  CHECK_FALSE(completeness(members, must_choose(members)).certain());
  members[1].log->may_be_cut = false;
  members[1].log->damage = "torn";
  CHECK_FALSE(completeness(members, must_choose(members)).certain());
  CHECK(completeness(members, must_choose(members)).logs == 1);
}

TEST_CASE("recovery survey: files of different clusters are refused") {
  std::vector<MemberFiles> members{member_with(1, {{1, 50, 1}}), member_with(2, {{1, 50, 1}})};
  CHECK(check_one_cluster(members));
  members[1].log->cluster_id = 0xc2;
  const auto checked = check_one_cluster(members);
  REQUIRE_FALSE(checked);
  CHECK(checked.error().code == Errc::kOtherCluster);
  CHECK(checked.error().message() == "the directories belong to different clusters: m1 belongs to cluster c1, and m2 to c2; name only the directories of the cluster that you want back");
  // Only the list of members tells where a directory without a log belongs.
  members[1].log.reset();
  CHECK_FALSE(check_one_cluster(members));
  add_database(members[0], {1, 50});
  add_database(members[1], {1, 50});
  CHECK(check_one_cluster(members));
}

}  // namespace etcdpp::recovery
