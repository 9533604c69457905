#include "staging.h"

#include <doctest/doctest.h>

#include <etcdpp/recovery/errc.h>
#include <support/fault_env.h>

namespace etcdpp::recovery {

namespace {

base::Result<> write_file(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kCreateNew));
  ETCDPP_TRY(file->write_at(0, "contents"));
  return file->sync_all();
}

/// Builds a database and a log with a directory of its own, and gives them their names.
base::Result<> build(base::Env& env, Staging::First first) {
  ETCDPP_ASSIGN(const auto staging, Staging::create(env, "/data/m1", "/disk2/log", first));
  ETCDPP_TRY(env.make_directories(staging->data_dir() + "/member"));
  ETCDPP_TRY(write_file(env, staging->data_dir() + "/member/db"));
  ETCDPP_TRY(env.sync_directory(staging->data_dir() + "/member"));
  ETCDPP_TRY(env.make_directories(staging->wal_dir()));
  ETCDPP_TRY(write_file(env, staging->wal_dir() + "/0.wal"));
  ETCDPP_TRY(env.sync_directory(staging->wal_dir()));
  return staging->publish();
}

}  // namespace

TEST_CASE("staging: a crash between two directories leaves only the first one, and the next attempt removes it") {
  for (const Staging::First first : {Staging::First::kData, Staging::First::kLog}) {
    std::size_t alone = 0, complete = 0;
    for (std::uint64_t n = 0; n < 300; ++n) {
      CAPTURE(n);
      test::FaultEnv env(n + 1);
      std::uint64_t calls = 0;
      env.on_call = [&](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
        return call != test::FaultEnv::Call::kRead && calls++ >= n / 4 ? std::optional(std::errc::io_error) : std::nullopt;
      };
      const bool built = build(env, first).has_value();
      env.on_call = {};
      env.crash(n % 4 == 0 ? test::FaultEnv::Loss::kAll : n % 4 == 1 ? test::FaultEnv::Loss::kNone : test::FaultEnv::Loss::kRandom);
      const bool data = env.contents("/data/m1/member/db") == "contents", log = env.contents("/disk2/log/0.wal") == "contents";
      CHECK(env.exists("/data/m1/member") == data);
      CHECK(env.exists("/disk2/log") == log);
      if (built) CHECK((data && log));
      if (data && log) {
        ++complete;
        CHECK(build(env, first).error().code == Errc::kExists);
      } else {
        alone += data || log;
        CHECK_FALSE((first == Staging::First::kData ? log : data));
        const auto again = build(env, first);
        REQUIRE_MESSAGE(again.has_value(), again.error().message());
      }
      CHECK(env.contents("/data/m1/member/db") == "contents");
      CHECK(env.contents("/disk2/log/0.wal") == "contents");
    }
    CHECK(alone > 0);
    CHECK(complete > 10);
  }
}

TEST_CASE("staging: what others have put there since an interrupted attempt is kept") {
  test::FaultEnv env;
  {
    const auto staging = Staging::create(env, "/data/m1", "/disk2/log", Staging::First::kData);
    REQUIRE(staging.has_value());
    env.kill();
    // The process is gone, and cannot clean up.
    env.on_call = [](test::FaultEnv::Call, const std::string&) { return std::optional(std::errc::io_error); };
  }
  env.on_call = {};
  REQUIRE(env.exists("/data/m1/restoring"));
  env.plant("/data/m1/member/db", "another member's");
  env.plant("/disk2/log/0.wal", "another member's");
  CHECK(Staging::create(env, "/data/m1", "/disk2/log", Staging::First::kData).error().code == Errc::kExists);
  CHECK(env.contents("/data/m1/member/db") == "another member's");
  CHECK(env.contents("/disk2/log/0.wal") == "another member's");
}

TEST_CASE("staging: after a crash between two directories, only the unchanged half of that restore is taken back") {
  test::FaultEnv env;
  int renamings = 0;
  env.on_call = [&](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
    renamings += call == test::FaultEnv::Call::kRename;
    return renamings >= 2 ? std::optional(std::errc::io_error) : std::nullopt;
  };
  REQUIRE_FALSE(build(env, Staging::First::kLog));
  env.on_call = {};
  env.kill();
  REQUIRE(env.contents("/disk2/log/0.wal") == "contents");
  SUBCASE("the next restore names the log of another member") {
    env.plant("/disk2/other/0.wal", "precious");
    CHECK(Staging::create(env, "/data/m1", "/disk2/other", Staging::First::kLog).error().code == Errc::kExists);
    CHECK(env.contents("/disk2/other/0.wal") == "precious");
  }
  SUBCASE("a member has written to the log since") {
    env.plant("/disk2/log/0.wal", "precious");
    CHECK(build(env, Staging::First::kLog).error().code == Errc::kExists);
    CHECK(env.contents("/disk2/log/0.wal") == "precious");
  }
  SUBCASE("somebody has put a file into the place") {
    env.plant("/data/m1/restoring/notes", "precious");
    CHECK(build(env, Staging::First::kLog).error().code == Errc::kExists);
    CHECK(env.contents("/data/m1/restoring/notes") == "precious");
  }
}

TEST_CASE("staging: two restores do not write into one place") {
  test::FaultEnv env;
  const auto first = Staging::create(env, "/data/m1", "", Staging::First::kData);
  REQUIRE(first.has_value());
  CHECK(Staging::create(env, "/data/m1/", "", Staging::First::kData).error().code == Errc::kBusy);
  CHECK(env.exists("/data/m1.restoring/restore.lock"));
}

}  // namespace etcdpp::recovery
