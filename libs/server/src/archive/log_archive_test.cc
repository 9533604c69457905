#include "log_archive.h"

#include <doctest/doctest.h>

#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

using namespace etcdpp;

namespace {

const std::string kArchivedLog = "/data/member/wal";
const wal::Metadata kArchivedOwner{0xa1, 0xc1};

/// A member's log, whose segments are full after a few entries, and its archive in /archive.
struct ArchiveFixture {
  test::FaultEnv env;
  base::ManualClock clock;
  server::MemberMetrics metrics;
  std::unique_ptr<wal::Wal> log;
  raft::Index index = 0;
  std::unique_ptr<server::LogArchive> archive = open();

  ArchiveFixture() { begin_log(); }

  void begin_log() {
    wal::Options small;
    small.segment_size = 1000;
    auto created = wal::Wal::create(env, kArchivedLog, kArchivedOwner, small);
    REQUIRE_MESSAGE(created, created.error().message());
    log = *std::move(created);
    index = 0;
  }
  std::unique_ptr<server::LogArchive> open() {
    return std::make_unique<server::LogArchive>(server::LogArchive::Ports{.env = env,
                                                                          .clock = clock,
                                                                          .logger = base::null_logger(),
                                                                          .metrics = metrics,
                                                                          .archive = "/archive",
                                                                          .log_directory = kArchivedLog,
                                                                          .owner = kArchivedOwner,
                                                                          .applied_index = [this] { return index; },
                                                                          .export_database = []() -> base::Result<std::unique_ptr<exchange::Export>> {
                                                                            return base::Error(std::make_error_code(std::errc::no_such_file_or_directory), "this test has no database");
                                                                          },
                                                                          .pace = [] { return base::Result<>(); }});
  }
  void write(int entries) {
    for (int i = 0; i < entries; ++i) {
      ++index;
      REQUIRE(log->save({1, 1, index}, std::vector{raft::Entry{raft::EntryType::kNormal, 1, index, base::SharedBytes(std::string(200, 'x'))}}));
    }
  }
  /// The complete segments of the log.
  std::vector<std::string> complete() {
    std::vector<std::string> names;
    const auto all = env.list(kArchivedLog);
    REQUIRE(all);
    for (const std::string& name : *all)
      if (wal::parse_segment_name(name)) names.push_back(name);
    names.pop_back();
    return names;
  }
  std::string chapter(std::uint64_t number) const { return "/archive/" + wal::chapter_name({kArchivedOwner.cluster_id, kArchivedOwner.node_id, number}); }
  std::vector<std::string> archived(std::uint64_t number) {
    std::vector<std::string> names;
    const auto all = env.list(chapter(number));
    if (!all) return names;
    for (const std::string& name : *all)
      if (name != "lock" && name != wal::kMomentsFile) names.push_back(name);
    return names;
  }
  void check_copies(std::uint64_t number) {
    for (const std::string& name : archived(number)) CHECK(env.contents(chapter(number) + "/" + name) == env.contents(kArchivedLog + "/" + name));
  }
};

}  // namespace

TEST_CASE("archive: it gets each segment when that is complete, and goes on after a restart") {
  ArchiveFixture f;
  f.archive->step();
  CHECK(f.archived(1).empty());
  f.write(20);
  REQUIRE(f.complete().size() > 2);
  f.archive->step();
  CHECK(f.archived(1) == f.complete());
  f.archive.reset();
  f.archive = f.open();
  f.write(20);
  f.archive->step();
  CHECK(f.archived(1) == f.complete());
  CHECK(f.archived(2).empty());
  CHECK(f.metrics.archived_segments.value() == f.complete().size());
  f.check_copies(1);
}

TEST_CASE("archive: moments have one line for each change, also if they come while nothing can be written") {
  ArchiveFixture f;
  f.archive->note({1'709'210'096'000, 5, 3});
  f.archive->note({1'709'210'097'000, 5, 3});
  f.archive->step();
  f.archive->note({1'709'210'098'000, 9, 4});
  f.archive->step();
  CHECK(f.env.contents(f.chapter(1) + "/moments") == "2024-02-29T12:34:56.000Z 5 3\n2024-02-29T12:34:58.000Z 9 4\n");
  // A crash has cut off the last line.
  f.env.plant(f.chapter(1) + "/moments", "2024-02-29T12:34:56.000Z 5 3\n2024-02-2");
  f.archive->note({1'709'210'099'000, 12, 6});
  f.archive->step();
  CHECK(f.env.contents(f.chapter(1) + "/moments") == "2024-02-29T12:34:56.000Z 5 3\n2024-02-2\n2024-02-29T12:34:59.000Z 12 6\n");
}

TEST_CASE("archive: a full disk is counted, keeps segments in the log, and is forgotten when there is room") {
  ArchiveFixture f;
  f.archive->step();
  f.write(60);
  const std::size_t complete = f.complete().size();
  REQUIRE(complete > 8);
  f.env.on_call = [](test::FaultEnv::Call call, const std::string& path) -> std::optional<std::errc> {
    if (call != test::FaultEnv::Call::kWrite || !path.starts_with("/archive")) return std::nullopt;
    return std::errc::no_space_on_device;
  };
  f.archive->step();
  CHECK(f.metrics.archive_failures.value() == 1);
  CHECK(f.archived(1).empty());
  CHECK(f.archive->segments_to_keep(2) == complete + 1);
  CHECK(f.archive->segments_to_keep(0) == 0);
  // It pauses before it tries again.
  f.archive->step();
  CHECK(f.metrics.archive_failures.value() == 1);
  f.env.on_call = {};
  f.clock.advance(std::chrono::minutes(1));
  f.archive->step();
  CHECK(f.archived(1) == f.complete());
  CHECK(f.archive->segments_to_keep(2) == 2);
  f.check_copies(1);
}

TEST_CASE("archive: after a crash it removes its own unfinished file, and no other") {
  ArchiveFixture f;
  f.archive->step();
  f.write(20);
  const std::string theirs = f.chapter(1) + "/" + f.complete().front() + ".tmp";
  f.env.plant(theirs, "precious");
  f.env.on_call = [](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
    if (call != test::FaultEnv::Call::kRename && call != test::FaultEnv::Call::kRemove) return std::nullopt;
    return std::errc::io_error;
  };
  f.archive->step();
  f.env.on_call = {};
  REQUIRE(f.archived(1).size() == 2);
  f.archive = f.open();
  f.archive->step();
  CHECK(f.env.contents(theirs) == "precious");
  REQUIRE(f.env.remove(theirs));
  CHECK(f.archived(1) == f.complete());
}

TEST_CASE("archive: it asks for a database at its first step if the log is purged") {
  ArchiveFixture f;
  f.write(20);
  for (const std::string& name : f.complete()) REQUIRE(f.env.remove(kArchivedLog + "/" + name));
  f.archive->step();
  CHECK(f.metrics.archive_failures.value() == 1);  // this fixture has none
}

TEST_CASE("archive: a member that applies its log again after a crash stays in its chapter") {
  ArchiveFixture f;
  f.write(2);
  f.archive->note({1'709'210'096'000, 2, 3});
  f.archive->step();
  f.index = 1;
  f.archive = f.open();
  f.archive->note({1'709'210'097'000, 1, 2});
  f.archive->step();
  CHECK_FALSE(f.env.exists(f.chapter(2)));
  CHECK(f.env.contents(f.chapter(1) + "/moments") == "2024-02-29T12:34:56.000Z 2 3\n");
}

TEST_CASE("archive: the log does not fill its disk while the archive fails") {
  ArchiveFixture f;
  f.write(200);
  REQUIRE(f.complete().size() > 2 + server::LogArchive::kMostWaiting);
  CHECK(f.archive->segments_to_keep(2) == 2 + server::LogArchive::kMostWaiting);
}

TEST_CASE("archive: a segment that is deleted before it is copied makes a gap, and the next chapter needs a database") {
  ArchiveFixture f;
  f.write(20);
  f.archive->step();
  const auto before = f.archived(1);
  f.write(20);
  const auto present = f.complete();
  // The first two that are not copied yet, and all before them.
  for (std::size_t i = 0; i < before.size() + 2; ++i) REQUIRE(f.env.remove(kArchivedLog + "/" + present[i]));
  f.archive->step();
  CHECK(f.metrics.archive_gaps.value() == 1);
  CHECK(f.metrics.archive_failures.value() == 1);
  CHECK(f.archived(1) == before);
  CHECK(f.archived(2).empty());
}

TEST_CASE("archive: a member that begins again without its data, and a second copy of a member, get chapters of their own") {
  ArchiveFixture f;
  f.write(20);
  f.archive->step();
  const auto copy = f.open();
  copy->step();
  CHECK(f.archived(2) == f.complete());
  f.archive.reset();
  const auto before = f.archived(1);
  f.log.reset();
  REQUIRE(f.env.remove_tree(kArchivedLog));
  f.begin_log();
  f.write(30);
  f.archive = f.open();
  f.archive->step();
  CHECK(f.archived(1) == before);
  CHECK(f.archived(3) == f.complete());
}
