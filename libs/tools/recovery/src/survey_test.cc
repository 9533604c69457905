#include <etcdpp/recovery/survey.h>

#include <etcdpp/recovery/entries.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

constexpr wal::Metadata kOwner{.node_id = 0xa1, .cluster_id = 0xc1};

raft::Entry entry(raft::Term term, raft::Index index) { return {raft::EntryType::kNormal, term, index, base::SharedBytes("entry " + std::to_string(index))}; }

/// Entries of term 1, then some of term 2 that replace the last of them.
void write_log(base::Env& env, const std::string& data_dir, const wal::Metadata& owner = kOwner, raft::Index different = 0) {
  const auto log = wal::Wal::create(env, wal::wal_directory(data_dir), owner);
  REQUIRE(log.has_value());
  for (raft::Index i = 1; i <= 30; ++i) REQUIRE((*log)->append({}, std::vector{entry(1, i)}));
  for (raft::Index i = 26; i <= 40; ++i) REQUIRE((*log)->append({}, std::vector{i == different ? raft::Entry{raft::EntryType::kNormal, 2, i, base::SharedBytes("different")} : entry(2, i)}));
  REQUIRE((*log)->save({.term = 2, .vote = 1, .commit = 33}, {}));
  REQUIRE((*log)->close());
}

base::Result<std::vector<MemberFiles>> survey_of(base::Env& env, const std::vector<std::string>& directories) {
  base::ProgressBar progress;
  return survey(env, directories, "/scratch", progress);
}

}  // namespace

TEST_CASE("recovery survey: a log without a database, and the entries that it gives") {
  test::FaultEnv env;
  write_log(env, "/m1");
  const auto members = survey_of(env, {"/m1"});
  REQUIRE_MESSAGE(members.has_value(), (members ? "" : members.error().message()));
  const MemberFiles& files = members->front();
  REQUIRE(files.log);
  CHECK(files.member_id() == kOwner.node_id);
  CHECK(files.cluster_id() == kOwner.cluster_id);
  CHECK(files.log->end() == Place{2, 40});
  CHECK(files.log->commit == 33);
  CHECK(files.log->term_of(25) == 1);
  CHECK(files.log->term_of(26) == 2);
  CHECK(files.log->unbroken_from(40) == 1);
  CHECK(files.log->damage.empty());
  CHECK_FALSE(files.log->restored);

  auto choice = choose(*members);
  REQUIRE(choice.has_value());
  REQUIRE(choice->parts.size() == 1);
  base::ProgressBar progress;
  std::vector<raft::Entry> read;
  REQUIRE(visit_entries(env, *files.log, choice->parts.front(), progress, [&read](const raft::Entry& next) -> base::Result<> {
    read.push_back(next);
    return {};
  }));
  REQUIRE(read.size() == 40);
  for (raft::Index i = 1; i <= 40; ++i) CHECK(read[i - 1] == entry(i < 26 ? 1 : 2, i));
}

TEST_CASE("recovery survey: of a torn log, everything before and behind the damage is read") {
  test::FaultEnv env;
  write_log(env, "/m1");
  const std::string segment = wal::wal_directory("/m1") + "/" + wal::segment_name({0, 0});
  std::string bytes = env.contents(segment);
  const std::size_t at = bytes.find("entry 12");
  REQUIRE(at != std::string::npos);
  bytes[at] = 'E';
  env.plant(segment, bytes);
  const auto members = survey_of(env, {"/m1"});
  REQUIRE_MESSAGE(members.has_value(), (members ? "" : members.error().message()));
  const LogFacts& log = *members->front().log;
  CHECK_FALSE(log.damage.empty());
  CHECK(log.end() == Place{2, 40});
  CHECK(log.unbroken_from(40) == 13);
  CHECK(log.term_of(12) == 0);
  CHECK(log.unbroken_from(11) == 1);
  CHECK(env.contents(segment) == bytes);
}

TEST_CASE("recovery survey: wherever a segment is cut, the log is damaged or may be cut") {
  test::FaultEnv env;
  write_log(env, "/m1");
  CHECK_FALSE(survey_of(env, {"/m1"})->front().log->may_be_cut);
  const std::string name = "/" + wal::segment_name({0, 0}), bytes = env.contents(wal::wal_directory("/m1") + name);
  std::size_t between_records = 0;
  for (std::size_t size = bytes.find("entry 36"); size < bytes.find("entry 40"); ++size) {
    CAPTURE(size);
    test::FaultEnv copy;
    copy.plant(wal::wal_directory("/m1") + name, bytes.substr(0, size));
    const LogFacts log = *survey_of(copy, {"/m1"})->front().log;
    CHECK(log.may_be_cut == log.damage.empty());
    between_records += log.may_be_cut;
  }
  CHECK(between_records == 4);
}

TEST_CASE("recovery survey: a log that has lost its last segment may be cut") {
  test::FaultEnv env;
  const std::string directory = wal::wal_directory("/m1");
  const auto log = wal::Wal::create(env, directory, kOwner, {.segment_size = 4096});
  REQUIRE(log.has_value());
  raft::Index last = 0;
  while (!env.exists(directory + "/" + wal::segment_name({1, last + 1}))) REQUIRE((*log)->save({.term = 1}, std::vector{entry(1, ++last)}));
  REQUIRE((*log)->close());
  CHECK_FALSE(survey_of(env, {"/m1"})->front().log->may_be_cut);
  REQUIRE(env.remove(directory + "/" + wal::segment_name({1, last + 1})));
  CHECK(survey_of(env, {"/m1"})->front().log->may_be_cut);
}

TEST_CASE("recovery survey: a database of etcd tells its index, revision and members") {
  test::FaultEnv env;
  write_log(env, "/m1");
  write_snapshot(env, wal::snap_directory("/m1") + "/db", example_rows(5), false);
  const auto members = survey_of(env, {"/m1"});
  REQUIRE_MESSAGE(members.has_value(), (members ? "" : members.error().message()));
  const DatabaseFacts* database = members->front().newest_database();
  REQUIRE(database);
  CHECK(database->place() == Place{12, 4711});
  CHECK(database->state.revision == 7);
  REQUIRE(database->state.members.size() == 1);
  CHECK(database->state.members[0].id == 0xa1);
  CHECK(database->state.members[0].name == "old");
}

TEST_CASE("recovery survey: a running member, an empty directory and another cluster are refused") {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/empty"));
  CHECK(survey_of(env, {"/empty"}).error().code == Errc::kNoData);
  write_log(env, "/m1");
  write_log(env, "/m2", {.node_id = 2, .cluster_id = 3});
  CHECK(survey_of(env, {"/m1", "/m2"}).error().code == Errc::kOtherCluster);
  write_log(env, "/twin", {.node_id = 0xa2, .cluster_id = 0xc1});
  CHECK(survey_of(env, {"/m1", "/twin"}).has_value());
  write_log(env, "/other-history", {.node_id = 0xa2, .cluster_id = 0xc1}, 31);
  const auto started_twice = survey_of(env, {"/m1", "/twin", "/other-history"});
  CHECK(started_twice.error().code == Errc::kOtherCluster);
  CHECK_MESSAGE(started_twice.error().message().contains("different entries with the index 31 of term 2"), started_twice.error().message());
  const auto running = wal::Wal::open(env, wal::wal_directory("/m1"), {});
  REQUIRE(running.has_value());
  CHECK(survey_of(env, {"/m1"}).error().code == Errc::kRunning);
}

}  // namespace etcdpp::recovery
