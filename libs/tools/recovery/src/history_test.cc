#include <etcdpp/recovery/history.h>

#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

constexpr wal::Metadata kPastOwner{.node_id = 0xa1, .cluster_id = 0xc1};

void write_past_log(base::Env& env, const std::string& directory, raft::Index last, const wal::Metadata& owner = kPastOwner) {
  const auto log = wal::Wal::create(env, directory, owner);
  REQUIRE_MESSAGE(log, log.error().message());
  for (raft::Index i = 1; i <= last; ++i) REQUIRE((*log)->append({}, std::vector{raft::Entry{raft::EntryType::kNormal, 1, i, base::SharedBytes("entry")}}));
  REQUIRE((*log)->save({.term = 1, .vote = 1, .commit = last}, {}));
  REQUIRE((*log)->close());
}

std::string chapter_path(std::uint64_t number) { return "/archive/" + wal::chapter_name({kPastOwner.cluster_id, kPastOwner.node_id, number}); }

void plant_moments(test::FaultEnv& env, std::uint64_t number, const std::vector<wal::Moment>& moments) {
  std::string lines;
  for (const wal::Moment& moment : moments) lines += wal::moment_line(moment);
  env.plant(chapter_path(number) + "/" + wal::kMomentsFile, lines);
}

base::Result<History> history_of(base::Env& env, const std::vector<std::string>& paths, std::optional<std::int64_t> time = {}) {
  base::ProgressBar progress;
  return read_history(env, paths, {.time = time}, ReadOf::kAll, "/scratch", progress);
}

}  // namespace

TEST_CASE("recovery history: an archive, a data directory, a log directory and a snapshot in any mixture") {
  test::FaultEnv env;
  write_past_log(env, chapter_path(1), 20);
  write_snapshot(env, chapter_path(1) + "/" + wal::archived_database_name(4711), example_rows(5));
  write_past_log(env, wal::wal_directory("/member"), 30);
  write_past_log(env, "/log", 10);
  write_snapshot(env, "/saved/backup.db", example_rows(3));
  const auto history = history_of(env, {"/archive", "/member", "/log", "/saved/backup.db"});
  REQUIRE_MESSAGE(history, history.error().message());
  REQUIRE(history->members.size() == 4);
  CHECK(history->members[0].log->end() == Place{1, 20});
  CHECK(history->members[0].databases.at(0).state.revision == 7);
  CHECK(history->members[1].log->end() == Place{1, 30});
  CHECK(history->members[2].log->end() == Place{1, 10});
  CHECK_FALSE(history->members[3].log);
  CHECK(history->members[3].databases.at(0).state.revision == 5);
  CHECK(history->left_out.empty());
}

TEST_CASE("recovery history: the moments around a time come from all chapters") {
  test::FaultEnv env;
  write_past_log(env, chapter_path(1), 20);
  write_past_log(env, chapter_path(2), 20);
  plant_moments(env, 1, {{1000, 3, 2}, {2000, 8, 5}});
  plant_moments(env, 2, {{3000, 12, 7}, {4000, 20, 9}});
  const auto history = history_of(env, {"/archive"}, 2500);
  REQUIRE_MESSAGE(history, history.error().message());
  CHECK(history->times.first == wal::Moment{1000, 3, 2});
  CHECK(history->times.before == wal::Moment{2000, 8, 5});
  CHECK(history->times.after == wal::Moment{3000, 12, 7});
  CHECK(history->times.last == wal::Moment{4000, 20, 9});
  CHECK_FALSE(history_of(env, {"/archive"}, 999)->times.before);
}

TEST_CASE("recovery history: of a member that began again, only the present life counts") {
  test::FaultEnv env;
  write_past_log(env, chapter_path(1), 20);
  write_past_log(env, chapter_path(2), 10);
  plant_moments(env, 1, {{1000, 3, 2}, {2000, 18, 15}});
  plant_moments(env, 2, {{3000, 4, 2}, {4000, 9, 6}});
  const auto history = history_of(env, {"/archive"}, 1500);
  REQUIRE_MESSAGE(history, history.error().message());
  REQUIRE(history->members.size() == 1);
  CHECK(history->members[0].directory == chapter_path(2));
  CHECK_FALSE(history->times.before);
  REQUIRE(history->left_out.size() == 1);
  CHECK(history->left_out[0].find(chapter_path(1)) == 0);
  CHECK(history_of(env, {chapter_path(1)}, 1500)->times.before == wal::Moment{1000, 3, 2});
}

TEST_CASE("recovery history: a running member gives its log, and what is nothing of all this is refused") {
  test::FaultEnv env;
  write_past_log(env, wal::wal_directory("/member"), 30);
  const auto running = wal::Wal::open(env, wal::wal_directory("/member"), {});
  REQUIRE(running);
  const auto history = history_of(env, {"/member"});
  REQUIRE_MESSAGE(history, history.error().message());
  CHECK(history->members.at(0).log->end() == Place{1, 30});
  REQUIRE(env.make_directories("/empty"));
  CHECK(history_of(env, {"/empty"}).error().code == Errc::kNoData);
  CHECK(history_of(env, {"/absent"}).error().code == Errc::kNoData);
  write_past_log(env, "/other", 5, {.node_id = 2, .cluster_id = 3});
  CHECK(history_of(env, {"/member", "/other"}).error().code == Errc::kOtherCluster);
}

}  // namespace etcdpp::recovery
