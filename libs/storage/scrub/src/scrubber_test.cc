#include <etcdpp/scrub/scrubber.h>

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <etcdpp/backend/backend.h>
#include <etcdpp/backend/database_file.h>
#include <etcdpp/base/random.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/wal.h>

#include "device_file.h"

namespace etcdpp::scrub {
namespace {

using namespace std::chrono_literals;
using Parts = std::vector<Part>;

std::string contents(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

void overwrite(const std::string& path, std::uint64_t offset, const std::string& bytes) {
  REQUIRE(base::posix_env().open(path, base::OpenMode::kReadWrite).value()->write_at(offset, bytes));
}

struct Folder {
  Folder() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  ~Folder() { std::filesystem::remove_all(path); }
  std::string path = std::filesystem::temp_directory_path() / "etcdpp-scrub-XXXXXX";
};

/// The open files of a member, and a clock that only the rests of the scrub move.
struct Member {
  explicit Member(std::uint64_t rows) {
    backend::Options options;
    options.data_dir = folder.path;
    options.env = &env;
    options.clock = &real_clock;
    options.logger = &base::null_logger();
    backend = backend::Backend::open(options).value();
    log = wal::Wal::create(env, wal_dir, {1, 2}, {.segment_size = 1 << 15}).value();
    while (index < rows) put(20);
  }

  static std::string value(std::uint64_t n) {
    return "<" + std::to_string(n) + ">" + std::string(n % 50 == 0 ? 9000 : 300, 'v');
  }
  void put(int count) {
    std::vector<raft::Entry> entries;
    for (int i = 0; i < count; ++i) {
      std::string key(17, '_');
      base::put_be64(key.data(), ++index);
      backend->buffer().append_row(key, value(index));
      entries.push_back({.term = 1, .index = index, .data = base::SharedBytes(value(index))});
    }
    REQUIRE(log->save({1, 1, index}, entries));
    REQUIRE(log->seal());
    needed = log->locked_segments();
    backend->buffer().set_applied(index, 1);
    backend->freeze();
    while (backend->commit_loop().step().value()) {
    }
  }
  std::vector<std::string> segments() const {
    std::vector<std::string> paths;
    const std::vector<std::string> names = env.list(wal_dir).value();
    for (const std::string& name : names)
      if (wal::parse_segment_name(name)) paths.push_back(wal_dir + "/" + name);
    return paths;
  }

  /// Runs a new scrubber, as a start does, until it has finished so many passes or `go_on` is false.
  Scrubber::Stats scrub(std::uint64_t passes = 1) {
    found.clear();
    std::optional<Scrubber> scrubber;
    scrubber.emplace(
        Scrubber::Ports{.env = env,
                        .clock = clock,
                        .logger = base::null_logger(),
                        .data_dir = folder.path,
                        .wal_dir = wal_dir,
                        .interval = 1h,
                        .database = [this] { return backend->database(); },
                        .needed_segments = [this] { return needed.load(); },
                        .log_is_slow = [this] { return slow; },
                        .rest =
                            [&](base::Duration time) {
                              if (scrubber->stats().passes == passes || !go_on(scrubber->stats())) return false;
                              clock.advance(time);
                              return true;
                            },
                        .on_finding = [this](Part part, const base::Error& /*error*/) { found.push_back(part); },
                        .slice_bytes = 32 << 10});
    scrubber->run();
    return scrubber->stats();
  }
  Parts findings() {
    scrub();
    return found;
  }
  /// The findings while these bytes are in the file.
  Parts findings_with(const std::string& path, std::uint64_t offset, const std::string& bytes) {
    const std::string before = contents(path).substr(offset, bytes.size());
    overwrite(path, offset, bytes);
    scrub();
    overwrite(path, offset, before);
    return found;
  }

  Folder folder;
  base::Env& env = base::posix_env();
  const std::string wal_dir = wal::wal_directory(folder.path);
  const std::string database = backend::database_path(folder.path);
  base::SystemClock real_clock;
  base::ManualClock clock{real_clock.wall_milliseconds()};
  std::unique_ptr<backend::Backend> backend;
  std::unique_ptr<wal::Wal> log;
  std::uint64_t index = 0;
  std::atomic<std::size_t> needed{1};
  bool slow = false;
  std::function<bool(const Scrubber::Stats&)> go_on = [](const Scrubber::Stats&) { return true; };
  Parts found;
};

TEST_CASE("scrub: a lack of memory only delays the pass") {
  Member member(200);
  bool thrown = false;
  member.go_on = [&](const Scrubber::Stats& stats) {
    if (stats.read_bytes > 0 && !std::exchange(thrown, true)) throw std::bad_alloc();
    return true;
  };
  CHECK(member.scrub().passes == 1);
  CHECK(thrown);
  CHECK(member.found.empty());
}

TEST_CASE("scrub: a device file reads any range, also without O_DIRECT") {
  const Folder folder;
  base::Random random(1);
  std::string bytes(300'001, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  std::ofstream(folder.path + "/file") << bytes;
  for (const Bypass bypass : {Bypass::kDirect, Bypass::kDropCache}) {
    const auto file =
        open_device_file(folder.path + "/file", [](std::size_t) { return base::Result<>(); }, bypass).value();
    for (int i = 0; i < 50; ++i) {
      const std::size_t offset = random.below(bytes.size() + 5000);
      std::string got(random.below(i % 2 == 0 ? 5000 : bytes.size()), '\0');
      const std::string wanted = bytes.substr(std::min(offset, bytes.size()), got.size());
      got.resize(file->read_at(offset, got.data(), got.size()).value());
      CHECK((got == wanted));
    }
  }
}

TEST_CASE("scrub: it finds a wrong byte in any row and in any entry, and nothing in sound files") {
  Member member(300);
  member.backend->defragment([](const auto&) {});  // Then each row is in the file once.
  while (member.backend->generation() == 1) REQUIRE(member.backend->commit_loop().step());
  CHECK(member.findings().empty());
  const std::string database = contents(member.database);
  for (std::uint64_t n = 1; n <= member.index; n += 7) {
    CAPTURE(n);
    const std::string mark = Member::value(n).substr(0, 8);
    // A page that was split keeps old copies in its free space.
    std::vector<std::size_t> places;
    for (auto at = database.find(mark); at != std::string::npos; at = database.find(mark, at + 1)) places.push_back(at);
    for (const std::size_t at : places) overwrite(member.database, at, "!");
    CHECK(member.findings() == Parts{Part::kDatabase});
    for (const std::size_t at : places) overwrite(member.database, at, "<");
    int hits = 0;
    for (const std::string& path : member.segments()) {
      const std::size_t at = contents(path).find(mark);
      if (at != std::string::npos) hits += member.findings_with(path, at, "!") == Parts{Part::kLog};
    }
    CHECK(hits == 1);
  }
  CHECK(member.findings().empty());
}

TEST_CASE("scrub: it finds zeroed sectors, and files that are cut off or missing") {
  Member member(300);
  member.put(5);
  const std::vector<std::string> segments = member.segments();
  REQUIRE(segments.size() > 2);
  const std::string zeros(512, '\0');
  for (const std::uint64_t meta : {0L, ::sysconf(_SC_PAGESIZE)})
    CHECK(member.findings_with(member.database, meta, zeros) == Parts{Part::kDatabase});
  for (const std::string& path : segments)
    for (const std::uint64_t offset : {0, 512}) CHECK(member.findings_with(path, offset, zeros) == Parts{Part::kLog});
  for (const std::string& path : {member.database, segments[1]}) {
    const Parts wanted{path == member.database ? Part::kDatabase : Part::kLog};
    std::filesystem::rename(path, path + ".away");
    CHECK(member.findings() == wanted);
    std::filesystem::rename(path + ".away", path);
  }
  for (const std::uint64_t size : {1000, 0}) {
    std::filesystem::resize_file(segments[0], size);
    CHECK(member.findings() == Parts{Part::kLog});
  }
  // No start would read that segment any more.
  member.needed = 2;
  CHECK(member.findings().empty());
}

TEST_CASE("scrub: what the second read does not show is no finding, and a clean pass ends the alarm") {
  Member member(100);
  const std::string before = contents(member.database).substr(0, 512);
  for (const bool lasting : {false, true}) {
    overwrite(member.database, 0, std::string(512, 'x'));
    bool alarmed = false;
    member.go_on = [&](const Scrubber::Stats& now) {
      alarmed = alarmed || now.damaged;
      if (lasting ? now.passes == 1 : now.read_bytes > 0) overwrite(member.database, 0, before);
      return true;
    };
    const Scrubber::Stats stats = member.scrub(2);
    CHECK(alarmed == lasting);
    CHECK(stats.findings == (lasting ? 1 : 0));
    CHECK_FALSE(stats.damaged);
  }
}

TEST_CASE("scrub: a member that restarts often is scrubbed once in each interval") {
  Member member(1000);
  const base::Instant began = member.clock.now();
  std::uint64_t starts = 0;
  std::uint64_t passes = 0;
  // No run lasts long enough to wait for a pass, or to read the whole database.
  for (; member.clock.now() - began < 210min; ++starts) {
    member.go_on = [rests = 0](const Scrubber::Stats&) mutable { return ++rests <= 5; };
    passes += member.scrub().passes;
    REQUIRE(starts < 1000);
  }
  CHECK(passes == 3);
  CHECK(member.scrub(0).age < 1h);
}

TEST_CASE("scrub: any bookmark leads to a pass") {
  Member member(100);
  for (const char fill : {'\0', '\x7f', '\xff'}) {
    std::ofstream(wal::own_directory(member.folder.path) + "/scrub") << std::string(20, fill) << '\0' << fill;
    const base::Instant began = member.clock.now();
    CHECK(member.findings().empty());
    CHECK(member.clock.now() - began < 61min);
  }
}

TEST_CASE("scrub: it yields to a slow log, but not for ever") {
  Member member(300);
  member.scrub();
  const auto time_of_pass = [&](bool slow) {
    member.slow = slow;
    const base::Instant began = member.clock.now();
    member.scrub();
    return member.clock.now() - began - 1h;
  };
  CHECK(time_of_pass(true) > 3 * time_of_pass(false));
}

TEST_CASE("scrub: commits, defragmentations, new segments and purges raise no alarm") {
  Member member(200);
  std::atomic<bool> done{false};
  std::atomic<std::uint64_t> passes{0};
  member.go_on = [&](const Scrubber::Stats& now) {
    passes = now.passes;
    return !done;
  };
  std::jthread scrubbing([&] { member.scrub(~std::uint64_t{0}); });
  for (int round = 0; round < 300 || passes < 5; ++round) {
    if (round % 40 == 0) member.backend->defragment([](const auto&) {});
    member.put(1 + round % 7);
    if (round % 10 != 0) continue;
    CHECK(member.log->release_to(member.index));
    CHECK(wal::purge_segments(member.env, member.wal_dir, 1));
  }
  done = true;
  scrubbing.join();
  CHECK(member.backend->generation() > 1);
  CHECK(member.found.empty());
}

}  // namespace
}  // namespace etcdpp::scrub
