#include <etcdpp/member/loops/transfer_holds.h>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/wal/wal.h>

#include <support/fault_env.h>

namespace etcdpp::server {
namespace {

using raft::Index;
using raft::NodeId;

/// A leader's log of 500 entries, in memory and in small segments. These also have entries that were replaced.
struct HeldLog {
  static constexpr std::uint64_t kInMemory = 1000, kMost = 1'000'000;

  explicit HeldLog(std::uint64_t seed = 1) : random(seed) {
    wal::Options options;
    options.segment_size = 2000;
    const auto log = wal::Wal::create(disk, "/wal", {1, 1}, options).value();
    raft::Term term = 1;
    while (entries.size() < 500) {
      if (random.one_in(20)) {
        entries.resize(entries.size() - random.below(std::min<std::size_t>(entries.size(), 15) + 1));
        ++term;
      }
      entries.push_back({.term = term, .index = entries.size() + 1, .data = base::SharedBytes(std::to_string(random.next()))});
      REQUIRE(log->save({.term = term}, std::span(entries).last(1)));
    }
    REQUIRE(memory.append(entries));
  }
  Index limit(Index wanted) { return holds.limit(wanted, match, memory); }
  /// Member 2 gets the snapshot of entry 100, and the memory keeps only the entries after `last`.
  void leave_on_disk(Index last) {
    holds.begin(2, 100);
    holds.appended(kInMemory + 1);
    for (const Index to : {Index{50}, Index{200}, last}) {
      REQUIRE(limit(to) == to);
      REQUIRE(memory.compact(to));
    }
  }

  base::Random random;
  test::FaultEnv disk;
  std::vector<raft::Entry> entries;
  raft::MemoryStorage memory;
  std::map<NodeId, Index> matches{{2, 0}, {3, 0}};
  const TransferHolds::Match match = [this](NodeId id) { return matches.contains(id) ? std::optional(matches.at(id)) : std::nullopt; };
  std::move_only_function<void()> reading;
  TransferHolds holds{{.segments = {disk, "/wal", [this](std::move_only_function<void()> work) { reading = std::move(work); }},
                       .logger = base::null_logger(),
                       .memory_bytes = kInMemory,
                       .most_bytes = [] { return kMost; }}};
};

TEST_CASE_FIXTURE(HeldLog, "transfer holds: the log stays until the other member has caught up") {
  CHECK(limit(500) == 500);
  holds.begin(2, 100);
  holds.begin(3, 300);
  CHECK(limit(500) == 100);
  CHECK(limit(50) == 50);
  // The body is newer than the message that announced it.
  holds.end(2, true, 150);
  CHECK(limit(500) == 150);
  // After the installation, the member needs the entries that were written meanwhile.
  matches[2] = 160;
  CHECK(limit(500) == 160);
  matches[2] = 500;
  CHECK(limit(500) == 300);
  holds.end(3, false, 0);
  CHECK(limit(500) == 500);

  // A member that was removed holds nothing, nor does one that is too slow.
  holds.begin(9, 100);
  CHECK(limit(500) == 500);
  matches[2] = 0;
  holds.begin(2, 200);
  holds.appended(kInMemory);
  CHECK(limit(500) == 200);
  holds.appended(kMost - kInMemory);
  CHECK(limit(500) == 500);
  CHECK(holds.segments_to_keep() > 1);
  holds.appended(1);
  CHECK(limit(500) == 500);
  CHECK(holds.segments_to_keep() == 0);
}

TEST_CASE_FIXTURE(HeldLog, "transfer holds: a member that has caught up once may fall behind again") {
  matches[2] = 120;
  holds.begin(2, 100);
  holds.release(150, match);
  CHECK(limit(500) == 120);
  matches[2] = 150;
  holds.release(150, match);
  CHECK(limit(500) == 500);
}

TEST_CASE("transfer holds: the segments give exactly the committed entries, also if reads and messages are lost") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    HeldLog log(seed);
    log.leave_on_disk(450);
    CHECK(wal::purge_segments(log.disk, "/wal", log.holds.segments_to_keep(), base::null_logger()).value() > 0);
    Index previous = 100;
    for (int round = 0; previous < 450 && round < 10'000; ++round) {
      std::vector<raft::Entry> got;
      REQUIRE(log.holds.read(2, previous, log.random.below(500), got) == log.entries[previous - 1].term);
      for (const raft::Entry& entry : got) REQUIRE(entry == log.entries[previous++]);
      if (log.random.one_in(20)) previous = std::max<Index>(100, previous - log.random.below(30));
      if (!log.reading || log.random.one_in(2)) continue;
      if (!log.random.one_in(5)) log.reading();
      log.reading = nullptr;
    }
    CHECK(previous == 450);
  }
}

TEST_CASE_FIXTURE(HeldLog, "transfer holds: without its segments, or without a hold, a member needs a snapshot") {
  leave_on_disk(450);
  std::vector<raft::Entry> got;
  CHECK_FALSE(holds.read(3, 100, 1000, got));
  REQUIRE(wal::purge_segments(disk, "/wal", 2, base::null_logger()));
  CHECK(holds.read(2, 100, 1000, got));
  reading();
  CHECK_FALSE(holds.read(2, 100, 1000, got));
  CHECK(got.empty());
}

}  // namespace
}  // namespace etcdpp::server
