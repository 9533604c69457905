#include <etcdpp/member/loops/wal_loop.h>

#include <doctest/doctest.h>

#include <filesystem>

#include <etcdpp/base/temporary.h>

namespace etcdpp::server {
namespace {

/// A log loop that has written and committed entry 1 in term 1.
struct SteppedLog final : StorageAcknowledgements, SnapshotStorage {
  SteppedLog() {
    CHECK(awaited({.term = 1, .entries = {{.term = 1, .index = 1}}}));
    CHECK(awaited({.term = 1, .commit = 1}));  // after a start, any entry may be a conf change
  }
  void append_durable(std::vector<raft::Message> /*responses*/) override {}
  base::Result<> before_marker(const raft::SnapshotMetadata& /*metadata*/) override { return {}; }
  base::Result<> after_marker() override { return {}; }

  /// Steps the loop if it asks for that.
  bool awaited(raft::Message message) {
    loop.append(std::move(message));
    if (loop.idle()) return false;
    REQUIRE(loop.step());
    CHECK(loop.idle());
    return true;
  }
  raft::HardState on_disk() const { return wal::read_all(base::posix_env(), path, {}).value().hard_state; }

  base::TemporaryDirectory folder =
      base::TemporaryDirectory::create(base::posix_env(), std::filesystem::temp_directory_path() / "log", "").value();
  std::string path = folder.path() + "/wal";
  base::ManualClock clock;
  WalLoop loop{wal::Wal::create(base::posix_env(), path, {1, 1}).value(), *this, *this, clock};
};

TEST_CASE("log loop: a commit index waits for the next entries") {
  SteppedLog log;
  CHECK(log.awaited({.entries = {{.term = 1, .index = 2}}}));
  CHECK_FALSE(log.awaited({.term = 1, .commit = 2}));
  CHECK(log.awaited({.entries = {{.term = 1, .index = 3}}}));
  CHECK(log.on_disk().commit == 2);
}

TEST_CASE("log loop: terms, votes, responses and the commit of a conf change do not wait") {
  SteppedLog log;
  CHECK(log.awaited({.term = 2, .commit = 1}));
  CHECK(log.awaited({.term = 2, .commit = 1, .vote = 7}));
  CHECK(log.awaited({.responses = {raft::Message{}}}));
  CHECK(log.awaited({.entries = {{.type = raft::EntryType::kConfChange, .term = 2, .index = 2}}}));
  CHECK(log.awaited({.term = 2, .commit = 2, .vote = 7}));
  CHECK(log.on_disk() == raft::HardState{2, 7, 2});
}

TEST_CASE("log loop: an idle log is sealed once, and later syncs do not put that off") {
  SteppedLog log;
  CHECK(log.awaited({.entries = {{.term = 1, .index = 2}}}));
  const base::Instant due = log.clock.now() + WalLoop::kSealDelay;
  log.clock.advance(WalLoop::kSealDelay / 2);
  CHECK(log.awaited({.entries = {{.term = 1, .index = 3}}}));
  CHECK(log.loop.seal_at() == due);
  log.loop.tick(log.clock.now());
  CHECK(log.loop.idle());

  log.clock.advance(WalLoop::kSealDelay / 2);
  log.loop.tick(log.clock.now());
  REQUIRE_FALSE(log.loop.idle());
  CHECK(log.loop.log().needs_seal());
  CHECK(log.loop.step().value());
  CHECK_FALSE(log.loop.log().needs_seal());

  log.clock.advance(std::chrono::hours(1));
  log.loop.tick(log.clock.now());
  CHECK(log.loop.idle());
  CHECK(log.loop.seal_at() == base::Instant::max());
}

}  // namespace
}  // namespace etcdpp::server
