#include <etcdpp/member/loops/wal_loop.h>

#include <doctest/doctest.h>

#include <support/fault_env.h>

namespace etcdpp::server {
namespace {

/// A log loop with segments of 1 MiB, on a disk that gives no more blocks while it is full.
struct LogOnFullDisk final : StorageAcknowledgements, SnapshotStorage {
  LogOnFullDisk() {
    env.on_call = [this](test::FaultEnv::Call call, const std::string&) -> std::optional<std::errc> {
      if (full && call == test::FaultEnv::Call::kAllocate) return std::errc::no_space_on_device;
      return std::nullopt;
    };
    loop.log().preallocator().step();
    full = true;
  }
  static wal::Options options() {
    wal::Options options;
    options.segment_size = 1U << 20;
    options.outlasts_full_disk = true;
    return options;
  }
  void append_durable(std::vector<raft::Message> responses) override { acknowledged += responses.size(); }
  base::Result<> before_marker(const raft::SnapshotMetadata& /*metadata*/) override { return {}; }
  base::Result<> after_marker() override { return {}; }

  /// Appends an entry of 100 kB, with a commit index that lags by three.
  void append() {
    ++last;
    loop.append({.term = 1,
                 .entries = {{.term = 1, .index = last, .data = base::SharedBytes(100'000)}},
                 .commit = last - std::min<raft::Index>(last, 3),
                 .responses = {raft::Message{}}});
    REQUIRE(loop.step());
    loop.log().preallocator().step();
  }
  void append_until(DiskSpace space) {
    while (loop.room() != space && last < 100) append();
    REQUIRE(loop.room() == space);
  }
  wal::ReadResult after_power_loss() {
    env.crash(test::FaultEnv::Loss::kAll);
    return wal::read_all(env, "/wal", wal::newest_snapshot(env, "/wal").value()).value();
  }

  test::FaultEnv env;
  base::ManualClock clock;
  bool full = false;
  raft::Index last = 0;
  raft::Index acknowledged = 0;
  WalLoop loop{wal::Wal::create(env, "/wal", {1, 1}, options()).value(), *this, *this, clock};
};

TEST_CASE("full WAL: it uses both of its segments, then waits, and goes on when there is space") {
  LogOnFullDisk log;
  log.append_until(DiskSpace::kReserve);
  CHECK(log.loop.locked_segments() == 2);
  CHECK(log.acknowledged == log.last);
  log.append_until(DiskSpace::kNone);
  log.append();
  CHECK(log.acknowledged == log.last - 2);
  CHECK(log.loop.idle());
  log.loop.try_again();
  CHECK_FALSE(log.loop.idle());
  CHECK_FALSE(log.loop.step().value());

  log.full = false;
  log.loop.log().preallocator().try_again();
  CHECK(log.loop.step().value());
  CHECK(log.loop.room() == DiskSpace::kEnough);
  CHECK(log.acknowledged == log.last);
  CHECK(log.after_power_loss().entries.size() == log.last);
}

TEST_CASE("full WAL: a marker overtakes entries without space, and stays valid behind their older commit index") {
  for (const bool space_returns : {false, true}) {
    LogOnFullDisk log;
    log.append_until(DiskSpace::kNone);
    const raft::Index applied = log.acknowledged;
    bool released = false;
    log.loop.release({applied, 1, raft::ConfState{.voters = {1}}}, [&released] { released = true; });
    REQUIRE(log.loop.step());
    CHECK(released);
    CHECK(log.loop.locked_segments() == 1);
    CHECK(wal::purge_segments(log.env, "/wal", 1).value() == 1);
    log.full = !space_returns;
    REQUIRE(log.loop.step());
    const wal::ReadResult read = log.after_power_loss();
    CHECK(read.hard_state.commit == applied);
    CHECK(read.entries.size() == (space_returns ? 1 : 0));
  }
}

}  // namespace
}  // namespace etcdpp::server
