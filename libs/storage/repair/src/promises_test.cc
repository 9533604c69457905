#include <etcdpp/repair/promises.h>

#include <doctest/doctest.h>

#include <etcdpp/base/crc32c.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/set_aside.h>

#include <support/fault_env.h>
#include "promises_codec.h"

namespace etcdpp::repair {
namespace {

using Loss = test::FaultEnv::Loss;

Promises in_term(raft::Term term) {
  return {.member_id = 1,
          .cluster_id = 2,
          .term = term,
          .vote = 3,
          .segment = 4,
          .wal_dir = "/log",
          .members = {{1, {"http://a:1", "http://b:1"}, false, "m1", {}}, {3, {"http://c:1"}, true, "", {}}}};
}

base::Result<> store(base::Env& env, const Promises& promises) {
  ETCDPP_TRY(env.make_directories("/data"));
  ETCDPP_TRY(env.sync_directory("/"));
  ETCDPP_TRY(env.make_directories("/data/member"));
  ETCDPP_TRY(env.sync_directory("/data"));
  ETCDPP_ASSIGN(const auto file, PromiseFile::open(env, "/data"));
  return file->write(promises);
}

void spoil(test::FaultEnv& env, const std::string& path, std::size_t copy) {
  std::string bytes = env.contents(path);
  bytes.at(copy * kCopyBytes + 100) ^= 1;
  env.plant(path, bytes);
}

TEST_CASE("promises: either copy is enough") {
  for (const std::size_t copy : {0U, 1U}) {
    test::FaultEnv env;
    Promises promises = in_term(5);
    promises.underway = {Method::kRewriteLog, "damaged-1", true};
    promises.tally(Method::kReplay) = {2, 1234};
    REQUIRE(store(env, promises));
    env.crash(Loss::kAll);
    spoil(env, promises_path("/data"), copy);
    CHECK(read_promises(env, "/data").value() == promises);
    spoil(env, promises_path("/data"), 1 - copy);
    CHECK_FALSE(read_promises(env, "/data").value());
  }
}

TEST_CASE("promises: a power loss at any call leaves the old or the new ones, even if one copy was damaged") {
  Promises floored = in_term(6);
  floored.floor = raft::Floor::above(5);
  for (const auto& [before, after] :
       {std::pair(in_term(5), in_term(6)), std::pair(in_term(5), floored), std::pair(floored, in_term(7))}) {
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
      test::FaultEnv env(seed);
      REQUIRE(store(env, before));
      spoil(env, promises_path("/data"), seed % 2);
      env.fail_call(seed / 8, std::errc::io_error, 512);
      const bool written = store(env, after).has_value();
      env.clear_faults();
      env.crash(Loss::kRandom);
      const Promises found = read_promises(env, "/data").value().value();
      CHECK((found == after || (!written && found == before)));
      const KnownLoss loss(env, "/data", "/log");
      CHECK(loss.check(found.floor.has_value()));
      if (written) CHECK(loss.is_fenced() == after.floor.has_value());
    }
  }
}

TEST_CASE("promises: a floor outlasts the loss of either file, and its loss is noticed") {
  test::FaultEnv env;
  Promises promises = in_term(6);
  promises.floor = raft::Floor{5, 4, 30};
  REQUIRE(store(env, promises));
  CHECK(retire_promises(env, "/data").error().code == Errc::kRefilling);
  REQUIRE(env.remove_tree("/data/member/etcdpp"));
  CHECK(read_promises(env, "/data").value() == promises);
  env.plant(refilling_path("/data"), "");
  CHECK(read_promises(env, "/data").error().code == Errc::kFloorLost);
}

TEST_CASE("promises: a known loss outlasts later writes, a power loss, and the loss of either disk") {
  for (const char* disk : {"/data", "/log"}) {
    test::FaultEnv env;
    env.plant("/log/0000000000000000-0000000000000000.wal", "");
    Promises floored = in_term(6);
    floored.floor = raft::Floor::above(5);
    REQUIRE(store(env, floored));
    const KnownLoss loss(env, "/data", "/log");
    REQUIRE(loss.mark_promises_outdated());
    REQUIRE(store(env, in_term(7)));
    env.crash(Loss::kAll);
    CHECK(is_refilling(env, "/data"));
    REQUIRE(env.remove_tree(disk));
    CHECK_FALSE(loss.check(true));
    REQUIRE(loss.clear());
    CHECK(loss.check(false));
    CHECK(read_promises(env, "/data"));
  }
}

TEST_CASE("promises: a full disk leaves no stale file") {
  test::FaultEnv env;
  REQUIRE(store(env, in_term(5)));
  env.on_call = [](test::FaultEnv::Call call, const std::string&) {
    return call == test::FaultEnv::Call::kWrite ? std::optional(std::errc::no_space_on_device) : std::nullopt;
  };
  CHECK(store(env, in_term(6)));
  env.crash(Loss::kAll);
  CHECK_FALSE(read_promises(env, "/data").value());
}

TEST_CASE("promises: a newer format is refused, and too many members do not cost the promises") {
  test::FaultEnv env;
  env.plant(promises_path("/data"), encode_copy({.format = kPromisesFormat + 1}));
  CHECK(read_promises(env, "/data").error().code == Errc::kNewerFormat);
  Promises promises = in_term(5);
  promises.members.back().peer_urls = {std::string(kCopyBytes, 'u')};
  const Promises found = decode_copy(encode_copy({.promises = promises})).value().promises;
  promises.members.back().peer_urls.clear();
  CHECK(found == promises);
}

TEST_CASE("promises: random changes behind a right checksum are read or refused") {
  base::Random random(1);
  const base::Bytes whole = encode_copy({.promises = in_term(5)});
  int refused = 0;
  for (int i = 0; i < 5000; ++i) {
    base::Bytes bytes = whole;
    for (auto changes = 1 + random.below(4); changes > 0; --changes)
      bytes[16 + random.below(320)] = static_cast<char>(random.below(256));
    base::put_le64(bytes.data() + kCopyBytes - 8, base::crc32c(0, base::BytesView(bytes).substr(0, kCopyBytes - 8)));
    if (const auto copy = decode_copy(bytes))
      REQUIRE(decode_copy(encode_copy(*copy)));
    else
      ++refused;
  }
  CHECK(refused > 500);
}

TEST_CASE("set aside: files on another file system stay there, and the report is read again") {
  test::FaultEnv env;
  env.plant("/log/0000000000000000-0000000000000000.wal", "log");
  env.plant("/log/notes", "of the operator");
  env.plant("/data/member/etcdpp/data.lmdb", "database");
  const Report report{"refill", "2026-03-01T12:00:00.250Z", 1, 2, "a \"finding\"", 5, raft::Floor::above(5)};
  const std::string name = begin_report(env, "/data", report).value();
  CHECK(name == "damaged-20260301T120000Z");
  CHECK(begin_report(env, "/data", report).value() == name + ".2");
  const SetAside aside(env, "/data", "/log", name);
  bool crossed = false;
  env.on_call = [&](test::FaultEnv::Call call, const std::string&) {
    const bool crosses = call == test::FaultEnv::Call::kRename && !std::exchange(crossed, true);
    return crosses ? std::optional(std::errc::cross_device_link) : std::nullopt;
  };
  REQUIRE(aside.everything());
  env.crash(Loss::kAll);
  CHECK(env.list("/log").value() == std::vector<std::string>{name, "notes"});
  CHECK(env.contents(aside.log_directory() + "/0000000000000000-0000000000000000.wal") == "log");
  CHECK(env.contents(aside.path() + "/member/etcdpp/data.lmdb") == "database");
  CHECK(read_report(env, damaged_directories(env, "/data").at(0)).value() == report);
}

}  // namespace
}  // namespace etcdpp::repair
