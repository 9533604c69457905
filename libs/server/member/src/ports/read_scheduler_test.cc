#include <etcdpp/member/ports/read_scheduler.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/member/ports/reader_pool.h>

namespace etcdpp::server {
namespace {

struct CountedRead final : LongRead {
  explicit CountedRead(int slices) : left(slices) {}
  bool run_slice() override { return --left > 0; }
  void on_dropped() override { ++drops; }

  int left;
  int drops = 0;
};

/// A scheduler in which each slice takes a millisecond.
struct SlicedReads {
  std::shared_ptr<CountedRead> add(std::uint64_t connection, std::uint64_t keys, int slices, bool needs_memory = false,
                                   base::Instant late_at = base::Instant::max()) {
    reads.push_back(std::make_shared<CountedRead>(slices));
    scheduler.add({reads.back(), connection, keys, needs_memory, late_at}, now);
    return reads.back();
  }
  void run(int slices) {
    for (int i = 0; i < slices; ++i, now += std::chrono::milliseconds(1)) scheduler.step(now);
  }
  std::ptrdiff_t finished() const {
    return std::ranges::count_if(reads, [](const auto& read) { return read->left == 0; });
  }

  ReadScheduler scheduler;
  base::Instant now{std::chrono::hours(1)};
  std::vector<std::shared_ptr<CountedRead>> reads;
};

TEST_CASE("read scheduler: thousands of reads finish one after the other") {
  SlicedReads s;
  for (std::uint64_t i = 0; i < 2'500; ++i) s.add(i % 5, 20'000, 20);
  s.run(200);
  CHECK(s.finished() == 10);
  CHECK(s.reads[0]->waited.count() == 0);
  CHECK((s.reads[1]->waited == std::chrono::milliseconds(20)));
  s.run(2'490 * 20);
  CHECK(s.finished() == 2'500);
  CHECK_FALSE(s.scheduler.step(s.now));
}

TEST_CASE("read scheduler: a quiet connection does not wait for the queue of a busy one") {
  SlicedReads s;
  for (int i = 0; i < 1'000; ++i) s.add(1, 20'000, 20);
  s.run(105);
  const auto quiet = s.add(2, 20'000, 20);
  s.run(60);
  CHECK(quiet->left == 0);
}

TEST_CASE("read scheduler: a short read does not wait for long ones, even of its own connection") {
  SlicedReads s;
  for (int i = 0; i < 100; ++i) s.add(1, 500'000, 500);
  s.run(10);
  const auto brief = s.add(1, 5'000, 5);
  s.run(10);
  CHECK(brief->left == 0);
}

TEST_CASE("read scheduler: an underestimated read gives up its place, and still finishes") {
  SlicedReads s;
  const auto underestimated = s.add(1, 1, 5'000);
  const auto brief = s.add(2, 5'000, 5);
  s.run(100);
  CHECK(brief->left == 0);
  s.run(5'000);
  CHECK(underestimated->left == 0);
}

TEST_CASE("read scheduler: a read that waits for memory delays only those that need memory") {
  SlicedReads s;
  const auto first = s.add(1, 20'000, 20, /*needs_memory=*/true);
  s.run(1);
  first->paused = true;
  const auto second = s.add(1, 20'000, 20, /*needs_memory=*/true);
  const auto plain = s.add(1, 20'000, 20);
  s.run(20);
  CHECK(plain->left == 0);
  CHECK(second->left == 20);
  CHECK_FALSE(s.scheduler.step(s.now));
  first->paused = false;
  s.run(39);
  CHECK(s.finished() == 3);
}

TEST_CASE("read scheduler: a cancelled read is released without waiting for its turn") {
  SlicedReads s;
  const auto running = s.add(1, 500'000, 1'000);
  const auto waiting = s.add(1, 500'000, 1'000);
  s.reads.clear();
  s.run(1);
  waiting->cancelled = true;
  s.run(101);
  CHECK(waiting->drops == 1);
  CHECK(waiting->left == 1'000);
  CHECK(waiting.use_count() == 1);
  running->cancelled = true;
  s.run(1);
  CHECK(running->drops == 1);
  CHECK_FALSE(s.scheduler.step(s.now));
}

TEST_CASE("read scheduler: at ten times the capacity, reads with deadlines finish at the full rate") {
  for (const std::uint64_t connections : {1U, 4U, 1'000U}) {
    SlicedReads s;
    std::deque<std::pair<base::Instant, std::shared_ptr<CountedRead>>> deadlines;
    for (std::uint64_t i = 0; i < 5'000; ++i) {
      deadlines.emplace_back(s.now + std::chrono::seconds(1),
                             s.add(i % connections, 20'000, 20, false, s.now + std::chrono::milliseconds(750)));
      s.run(2);
      for (; deadlines.front().first <= s.now; deadlines.pop_front()) deadlines.front().second->cancelled = true;
    }
    CHECK(s.finished() == 500);
  }
}

TEST_CASE("read scheduler: a late read runs when no other waits") {
  SlicedReads s;
  const auto late = s.add(1, 5'000, 5, false, s.now);
  const auto timely = s.add(1, 5'000, 5);
  s.run(5);
  CHECK(timely->left == 0);
  s.run(5);
  CHECK(late->left == 0);
}

TEST_CASE("reader pool: the member's own job runs at once, however many reads wait") {
  ReaderPool pool;
  for (std::uint64_t i = 0; i < 2 * ReaderPool::kMaxOwnJobs; ++i)
    pool.submit({.read = std::make_shared<CountedRead>(100), .connection = i});
  bool ran = false;
  REQUIRE(pool.run([&] { ran = true; }));
  REQUIRE(pool.step({}));
  CHECK(ran);
}

TEST_CASE("reader pool: a read is accepted while own jobs are refused, and dropped after a stop") {
  ReaderPool pool;
  for (std::size_t i = 0; i < ReaderPool::kMaxOwnJobs; ++i) REQUIRE(pool.run_in_slices([] { return true; }));
  const auto read = std::make_shared<CountedRead>(1);
  pool.submit({.read = read});
  REQUIRE(pool.step({}));
  CHECK(read->left == 0);
  pool.stop();
  pool.submit({.read = read});
  CHECK(read->drops == 1);
}

}  // namespace
}  // namespace etcdpp::server
