#include "rotating_file.h"

#include <unistd.h>
#include <zlib.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/base/env.h>
#include <etcdpp/base/random.h>
#include <etcdpp/base/temporary.h>

namespace etcdpp::config {
namespace {

using Names = std::vector<std::string>;

/// A directory with `etcd.log`, at 2023-11-14T22:13:20Z.
struct LogDirectory {
  base::Env& env = base::posix_env();
  base::TemporaryDirectory directory = *base::TemporaryDirectory::create(env, "/tmp/etcdpp-rotation", ".logs");
  base::ManualClock clock;
  std::unique_ptr<RotatingFile> file;

  std::string path(const std::string& name) const { return directory.path() + "/" + name; }
  void open(const LogRotation& rotation) { file = *RotatingFile::open(path("etcd.log"), rotation, clock); }
  void write(const std::string& line) const {
    REQUIRE(::write(file->make_room(line.size()), line.data(), line.size()) == std::ssize(line));
  }
  void create(const std::string& name) const { REQUIRE(env.open(path(name), base::OpenMode::kCreate)); }
  /// zlib reads plain files too.
  std::string content(const std::string& name) const {
    gzFile in = gzopen(path(name).c_str(), "rb");
    REQUIRE(in != nullptr);
    std::string text;
    std::array<char, 4096> piece{};
    for (int n = 0; (n = gzread(in, piece.data(), piece.size())) > 0;) text.append(piece.data(), n);
    CHECK(gzclose(in) == Z_OK);
    return text;
  }
  void await(const Names& names) const {
    for (int i = 0; i < 6000 && *env.list(directory.path()) != names; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    CHECK(*env.list(directory.path()) == names);
  }
};

TEST_CASE("log rotation: the settings are read as etcd reads them") {
  const auto read = parse_log_rotation(R"({"MaxSize": 2, "maxage": -1, "maxbackups": 3, "compress": true, "x": []})");
  REQUIRE(read);
  CHECK(read->max_size_bytes == 2 << 20);
  CHECK(read->max_age_days == 0);
  CHECK(read->max_backups == 3);
  CHECK(read->compress);
  CHECK(parse_log_rotation(R"({"maxsize": 0})")->max_size_bytes == 100 << 20);
  CHECK(parse_log_rotation("null"));
  for (const char* bad : {"", "{", "[]", R"({"maxsize": -1})", R"({"maxsize": 1.5})", R"({"compress": 1})"}) {
    CHECK_FALSE_MESSAGE(parse_log_rotation(bad), bad);
  }
}

TEST_CASE("log rotation: lines stay whole and in order, also within a millisecond and over a restart") {
  LogDirectory logs;
  logs.open({.max_size_bytes = 8});
  for (const char* line : {"one\n", "two\n", "a long third\n", "four\n"}) logs.write(line);
  logs.clock.advance(std::chrono::seconds(1));
  logs.open({.max_size_bytes = 8});
  logs.write("five\n");
  CHECK(logs.content("etcd-2023-11-14T22-13-20.000.log") == "one\ntwo\n");
  CHECK(logs.content("etcd-2023-11-14T22-13-20.001.log") == "a long third\n");
  CHECK(logs.content("etcd-2023-11-14T22-13-21.000.log") == "four\n");
  CHECK(logs.content("etcd.log") == "five\n");
}

TEST_CASE("log rotation: old files go by number and by age, and other files stay") {
  LogDirectory logs;
  const Names strangers{"etcd-2020-01-01T00-00-00.000.log.saved", "etcd-audit.log",
                        "other-2020-01-01T00-00-00.000.log"};
  for (const std::string& name : strangers) logs.create(name);
  for (const char* day : {"11", "13", "14"}) logs.create("etcd-2023-11-" + std::string(day) + "T00-00-00.000.log.gz");
  logs.open({.max_age_days = 2});
  logs.await({strangers[0], "etcd-2023-11-13T00-00-00.000.log.gz", "etcd-2023-11-14T00-00-00.000.log.gz", strangers[1],
              "etcd.log", strangers[2]});
  logs.open({.max_size_bytes = 1, .max_backups = 2});
  logs.write("one\n");
  logs.write("two\n");
  logs.await({strangers[0], "etcd-2023-11-14T00-00-00.000.log.gz", "etcd-2023-11-14T22-13-20.000.log", strangers[1],
              "etcd.log", strangers[2]});
}

TEST_CASE("log rotation: a compressed file has all bytes") {
  LogDirectory logs;
  logs.open({.max_size_bytes = 1, .compress = true});
  base::Random random(1);
  std::string noise;
  while (noise.size() < 300'000) noise += static_cast<char>(random.next());
  logs.write(noise);
  logs.write("next\n");
  logs.await({"etcd-2023-11-14T22-13-20.000.log.gz", "etcd.log"});
  CHECK(logs.content("etcd-2023-11-14T22-13-20.000.log.gz") == noise);
}

TEST_CASE("log rotation: if the new name is taken, nothing is overwritten and no line is lost") {
  LogDirectory logs;
  logs.create("etcd-2023-11-14T22-13-20.000.log");
  logs.open({.max_size_bytes = 1});
  logs.write("one\n");
  logs.write("two\n");
  logs.clock.advance(std::chrono::seconds(1));
  logs.write("three\n");
  CHECK(logs.content("etcd-2023-11-14T22-13-20.000.log").empty());
  CHECK(logs.content("etcd-2023-11-14T22-13-21.000.log") == "one\ntwo\n");
}

TEST_CASE("log rotation: only a regular file is rotated") {
  const LogDirectory logs;
  CHECK_FALSE(RotatingFile::open(logs.directory.path(), {}, logs.clock));
}

}  // namespace
}  // namespace etcdpp::config
