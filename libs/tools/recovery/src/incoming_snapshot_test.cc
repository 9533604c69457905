#include <etcdpp/recovery/incoming_snapshot.h>

#include <atomic>

#include <etcdpp/base/random.h>
#include <etcdpp/recovery/errc.h>
#include <support/fault_env.h>

#include "recovery_testing.h"

namespace etcdpp::recovery {

namespace {

std::string snapshot_bytes(std::int64_t keys) {
  test::FaultEnv env;
  REQUIRE(env.make_directories("/made"));
  write_snapshot(env, "/made/it", example_rows(keys, 2000));
  return env.contents("/made/it");
}

/// Sends the bytes in parts of random sizes.
base::Result<> receive(base::Env& env, const std::string& path, base::BytesView bytes, std::uint64_t seed, bool threads = false) {
  base::Random random(seed);
  ETCDPP_ASSIGN(const auto incoming, IncomingSnapshot::create(env, path, threads));
  while (!bytes.empty()) {
    const std::size_t size = std::min<std::size_t>(bytes.size(), random.one_in(3) ? random.below(40) : random.below(2u << 20));
    ETCDPP_TRY(incoming->add(bytes.substr(0, size)));
    bytes.remove_prefix(size);
  }
  return incoming->finish();
}

}  // namespace

TEST_CASE("incoming snapshot: it is written as it was sent, whatever the sizes of the parts") {
  const std::string bytes = snapshot_bytes(1500);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test::FaultEnv env(seed);
    env.plant("/backup/snap.db", "an older snapshot");
    env.plant("/backup/snap.db.part", "somebody else's");
    REQUIRE(receive(env, "/backup/snap.db", bytes, seed));
    env.crash(test::FaultEnv::Loss::kAll);
    CHECK(env.contents("/backup/snap.db") == bytes);
    CHECK(env.contents("/backup/snap.db.part") == "somebody else's");
    CHECK(env.list("/backup")->size() == 2);
  }
}

TEST_CASE("incoming snapshot: a large one is synced while it arrives") {
  const std::string bytes = snapshot_bytes(40'000);
  for (const bool fails : {false, true}) {
    test::FaultEnv env;
    REQUIRE(env.make_directories("/backup"));
    std::atomic<int> early = 0;
    env.on_call = [&](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
      if (call != test::FaultEnv::Call::kSyncData) return std::nullopt;
      return ++early == 2 && fails ? std::optional(std::errc::io_error) : std::nullopt;
    };
    const auto received = receive(env, "/backup/snap.db", bytes, 5, true);
    CHECK(received.has_value() == !fails);
    CHECK(early >= 2);
    CHECK(env.exists("/backup/snap.db") == !fails);
    CHECK_FALSE(env.exists("/backup/snap.db.part"));
  }
}

TEST_CASE("incoming snapshot: wrong and missing bytes leave the file that was there, and no other") {
  const std::string bytes = snapshot_bytes(100);
  const auto outcome = [](const std::string& sent) {
    test::FaultEnv env;
    env.plant("/backup/snap.db", "an older snapshot");
    const auto received = receive(env, "/backup/snap.db", sent, 3);
    REQUIRE_FALSE(received.has_value());
    CHECK(env.contents("/backup/snap.db") == "an older snapshot");
    CHECK_FALSE(env.exists("/backup/snap.db.part"));
    return received.error().code;
  };
  for (const std::size_t at : {std::size_t{0}, std::size_t{70'000}, bytes.size() - 33, bytes.size() - 32, bytes.size() - 1}) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    CHECK(outcome(changed) == Errc::kWrongHash);
  }
  CHECK(outcome("") == Errc::kNotASnapshot);
  CHECK(outcome(bytes.substr(0, 31)) == Errc::kNotASnapshot);
  CHECK(outcome(bytes.substr(0, 32)) == Errc::kWrongHash);
  CHECK(outcome(bytes.substr(0, bytes.size() - 32)) == Errc::kNotASnapshot);
  CHECK(outcome(bytes.substr(0, bytes.size() - 512)) == Errc::kWrongHash);
}

TEST_CASE("incoming snapshot: after a crash, the file has its name only if it is complete") {
  const std::string bytes = snapshot_bytes(40);
  std::size_t complete = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    test::FaultEnv env(seed);
    REQUIRE(env.make_directories("/backup"));
    REQUIRE(env.sync_directory("/"));
    env.fail_call(seed % 6, std::errc::io_error, seed);
    const bool fine = receive(env, "/backup/snap.db", bytes, seed).has_value();
    env.crash(test::FaultEnv::Loss::kRandom);
    if (fine) CHECK(env.exists("/backup/snap.db"));
    if (!env.exists("/backup/snap.db")) continue;
    ++complete;
    CHECK(env.contents("/backup/snap.db") == bytes);
  }
  CHECK(complete > 10);
}

}  // namespace etcdpp::recovery
