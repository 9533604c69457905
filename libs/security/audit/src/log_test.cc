#include <etcdpp/audit/log.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <ostream>
#include <sstream>
#include <string>
#include <thread>

#include <doctest/doctest.h>

#include <etcdpp/base/temporary.h>

namespace etcdpp::audit {
namespace {

struct LogInFolder {
  std::unique_ptr<Log> open(const std::string& at) { return Log::open(at, clock, base::null_logger()).value(); }

  /// Adds a line, and waits until it is written or dropped.
  static void settle(Log& log, const std::string& line) {
    const auto before = log.written() + log.dropped();
    log.add(line);
    for (int i = 0; i < 60'000 && log.written() + log.dropped() == before; ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }

  static std::string contents(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
  }

  base::ManualClock clock{0};
  base::TemporaryDirectory folder =
      base::TemporaryDirectory::create(base::posix_env(), std::filesystem::temp_directory_path() / "audit", ".test")
          .value();
  const std::string path = folder.path() + "/audit.log";
};

TEST_CASE_FIXTURE(LogInFolder, "audit log: it follows a rotation of any kind") {
  std::ofstream(path) << "torn";
  const auto log = open(path);
  settle(*log, "1\n");
  std::filesystem::rename(path, path + ".1");
  settle(*log, "2\n");
  CHECK(contents(path + ".1") == "torn\n1\n");
  CHECK(contents(path) == "2\n");
  using std::filesystem::perms;
  CHECK(std::filesystem::status(path).permissions() == (perms::owner_read | perms::owner_write));
  std::filesystem::resize_file(path, 0);
  settle(*log, "3\n");
  CHECK(contents(path) == "3\n");
  CHECK(log->written() == 3);
}

TEST_CASE_FIXTURE(LogInFolder, "audit log: lines go to the renamed file until the new one can be opened") {
  const auto log = open(path);
  std::filesystem::rename(path, path + ".1");
  std::filesystem::create_directory(path);  // unlike a lack of rights, this also stops root
  settle(*log, "1\n");
  CHECK(contents(path + ".1") == "1\n");
  std::filesystem::remove(path + ".1");
  settle(*log, "nobody could read this\n");
  CHECK(log->dropped() == 1);
  std::filesystem::remove(path);
  settle(*log, "2\n");
  CHECK(contents(path).ends_with("\"dropped\":1}\n2\n"));
}

TEST_CASE_FIXTURE(LogInFolder, "audit log: what a full disk refuses is counted, and the file says so later") {
  std::filesystem::create_symlink("/dev/full", path);
  const auto log = open(path);
  settle(*log, "1\n");
  settle(*log, "2\n");
  CHECK(log->dropped() == 2);
  std::filesystem::remove(path);
  settle(*log, "3\n");
  CHECK(contents(path) == "{\"time\":\"1970-01-01T00:00:00.000Z\",\"dropped\":2}\n3\n");
}

TEST_CASE_FIXTURE(LogInFolder, "audit log: a pipe blocks nobody, with or without a reader") {
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  auto log = open(path);
  settle(*log, "1\n");
  CHECK(log->dropped() == 1);

  const int reader = ::open(path.c_str(), O_RDONLY | O_NONBLOCK);
  settle(*log, "2\n");
  std::array<char, 100> bytes{};
  CHECK(::read(reader, bytes.data(), bytes.size() - 1) > 0);
  CHECK(std::string(bytes.data()).ends_with("\"dropped\":1}\n2\n"));

  const std::string line = std::string(1023, 'x') + '\n';
  for (std::size_t i = 0; i < 3 * Log::kQueueBytes / line.size(); ++i) log->add(line);
  CHECK(log->dropped() > 1);
  SUBCASE("the reader stays") {
    log.reset();
  }
  SUBCASE("the reader leaves") {}
  ::close(reader);
}

TEST_CASE_FIXTURE(LogInFolder, "audit log: a file that cannot be opened is an error at once") {
  CHECK_FALSE(Log::open(folder.path() + "/absent/audit.log", clock, base::null_logger()));
  CHECK_FALSE(Log::open(folder.path(), clock, base::null_logger()));
}

}  // namespace
}  // namespace etcdpp::audit
