#include <etcdpp/recovery/past_state.h>

#include <stdlib.h>

#include <filesystem>

#include <doctest/doctest.h>

#include <etcdpp/inspect/database/files.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/archive.h>
#include <etcdpp/wal/wal.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::recovery {
namespace {

/// Logs of a member in a temporary directory. Entry N + 1 puts the key N, which makes revision N + 1; every tenth entry changes nothing.
struct PastFixture {
  std::string path = (std::filesystem::temp_directory_path() / "etcdpp-past-XXXXXX").string();
  base::Env& env = base::posix_env();
  base::SystemClock clock;
  base::ProgressBar progress;
  History history;
  int searches = 0;

  PastFixture() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~PastFixture() { std::filesystem::remove_all(path); }

  static raft::Entry entry(raft::Index index) {
    etcdserverpb::InternalRaftRequest request;
    request.mutable_header()->set_id(index);
    if (index % 10 == 0) {
      request.mutable_delete_range()->set_key("absent");
    } else {
      request.mutable_put()->set_key("key" + std::to_string(index));
      request.mutable_put()->set_value("value");
    }
    return {raft::EntryType::kNormal, 1, index, base::SharedBytes(request.SerializeAsString())};
  }
  static std::int64_t revision_at(raft::Index index) { return static_cast<std::int64_t>(1 + index - index / 10); }

  void write_log(const std::string& name, raft::Index first, raft::Index last, std::uint64_t segment_size = wal::kSegmentSize) {
    wal::Options options;
    options.segment_size = segment_size;
    const auto log = wal::Wal::create(env, path + "/" + name, {1, 2}, options);
    REQUIRE_MESSAGE(log, log.error().message());
    if (first > 1) REQUIRE((*log)->append_snapshot({first - 1, 1, raft::ConfState{.voters = {1}}}));
    for (raft::Index i = first; i <= last; ++i) REQUIRE((*log)->save({1, 1, i}, std::vector{entry(i)}));
    REQUIRE((*log)->close());
  }
  PastStates states(const std::vector<std::string>& names, const WantedState& wanted = {}, ReadOf how_much = ReadOf::kAll) {
    std::vector<std::string> paths;
    for (const std::string& name : names) paths.push_back(path + "/" + name);
    const std::string scratch = path + "/scratch-" + std::to_string(++searches);
    REQUIRE(env.make_directories(scratch));
    auto read = read_history(env, paths, wanted, how_much, scratch, progress);
    REQUIRE_MESSAGE(read, read.error().message());
    history = *std::move(read);
    return {env, clock, history, scratch, progress};
  }
  std::uint64_t keys_in(const std::string& name) {
    const auto count = inspect::database::count_keys(env, path + "/" + name, progress);
    REQUIRE_MESSAGE(count, count.error().message());
    return count->keys;
  }
};

}  // namespace

TEST_CASE("past states: each revision and each entry of a log can be made, and nothing behind it") {
  PastFixture f;
  f.write_log("log", 1, 50);
  PastStates states = f.states({"log"});
  for (const raft::Index index : {1, 9, 10, 11, 37, 50}) {
    const std::string file = "state-" + std::to_string(index) + ".db";
    const auto point = states.make({.index = index}, f.path + "/" + file);
    REQUIRE_MESSAGE(point, point.error().message());
    CHECK(point->index == index);
    CHECK(point->revision == PastFixture::revision_at(index));
    CHECK(f.keys_in(file) == static_cast<std::uint64_t>(point->revision - 1));
  }
  // Entry 10 changes nothing, so the revision is that of entry 9.
  CHECK(states.make({.revision = 10}, "")->index == 9);
  const auto ranges = states.ranges();
  REQUIRE(ranges);
  REQUIRE(ranges->size() == 1);
  CHECK(ranges->front().first == 1);
  CHECK(ranges->front().last == 46);
  const auto beyond = states.make({.revision = 47}, "");
  REQUIRE(!beyond);
  CHECK(beyond.error().code == Errc::kUnreachable);
  CHECK(beyond.error().message().find("revision 47 cannot be reached; these revisions can: 1 to 46. The WAL from entry 51 on is missing") != std::string::npos);
}

TEST_CASE("past states: behind a gap, a database is the new beginning, and what is missing is named") {
  PastFixture f;
  f.write_log("old", 1, 20);
  REQUIRE(f.states({"old"}).make({.index = 20}, f.path + "/twenty.db"));
  f.write_log("new", 41, 60);
  // A database of entry 45, which a member with all entries would have.
  f.write_log("all", 1, 45);
  REQUIRE(f.states({"all"}).make({.index = 45}, f.path + "/new/" + wal::archived_database_name(45)));

  PastStates states = f.states({"old", "new"});
  CHECK(states.make({.revision = 15}, "")->way.database == std::nullopt);
  const auto late = states.make({.index = 47}, "");
  REQUIRE_MESSAGE(late, late.error().message());
  CHECK(late->way.begin.index == 45);
  CHECK(late->revision == PastFixture::revision_at(47));
  const auto between = states.make({.revision = 30}, "");
  REQUIRE(!between);
  CHECK_MESSAGE(between.error().message().find("these revisions can: 1 to 19 and 42 to 55. The WAL with the entries 21 to 40 is missing, which follows on what is in " + f.path + "/old") != std::string::npos,
                between.error().message());

  PastStates only_new = f.states({"new"});
  const auto before = only_new.make({.revision = 30}, "");
  REQUIRE(!before);
  CHECK_MESSAGE(before.error().message().find("An older database or snapshot is missing") != std::string::npos, before.error().message());
}

TEST_CASE("past states: of a long archive, only the part around the wanted state is read") {
  PastFixture f;
  constexpr raft::Index kLast = 400, kDatabase = 200;
  f.write_log("chapter", 1, kLast, 2000);
  REQUIRE(f.states({"chapter"}).make({.index = kDatabase}, f.path + "/chapter/" + wal::archived_database_name(kDatabase)));
  const auto moments = f.env.open(f.path + "/chapter/" + wal::kMomentsFile, base::OpenMode::kCreateNew);
  REQUIRE(moments);
  std::string lines;
  for (raft::Index i = 20; i <= kLast; i += 20) lines += wal::moment_line({static_cast<std::int64_t>(1000 * i), i, PastFixture::revision_at(i)});
  REQUIRE((*moments)->write_at(0, lines));

  const std::int64_t late = PastFixture::revision_at(305);
  const auto after_database = f.states({"chapter"}, {.revision = late}, ReadOf::kNeeded).make({.revision = late}, "");
  REQUIRE_MESSAGE(after_database, after_database.error().message());
  CHECK(after_database->index == 305);
  CHECK(after_database->way.begin.index == kDatabase);
  const auto& log = *f.history.members.at(0).log;
  CHECK(log.partial);
  CHECK(log.runs.front().first > kDatabase / 2);
  CHECK(log.end()->index < kLast);

  const auto before_database = f.states({"chapter"}, {.time = 105'000}, ReadOf::kNeeded).make({.index = f.history.times.before->index}, "");
  REQUIRE_MESSAGE(before_database, before_database.error().message());
  CHECK(before_database->index == 100);
  CHECK_FALSE(before_database->way.database);
  CHECK(f.history.members.at(0).log->end()->index < kDatabase);
  CHECK(f.history.members.at(0).databases.empty());
}

TEST_CASE_FIXTURE(PastFixture, "past states: a database that moves beyond the target meanwhile is not used") {
  write_log("log", 1, 30);
  const std::string live = path + "/log/" + wal::archived_database_name(5);
  REQUIRE(states({"log"}).make({.index = 5}, live));
  REQUIRE(states({"log"}).make({.index = 25}, path + "/later.db"));
  PastStates examined = states({"log"});
  REQUIRE(examined.make({.index = 15}, "").value().way.begin.index == 5);
  std::filesystem::rename(path + "/later.db", live);
  CHECK(examined.make({.index = 15}, "").value().index == 15);
  CHECK(examined.make({.revision = revision_at(15)}, "").value().revision == revision_at(15));
}

}  // namespace etcdpp::recovery
