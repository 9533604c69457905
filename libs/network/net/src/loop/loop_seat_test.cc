// Helpers and spare threads of an IoThread.
#include <atomic>
#include <future>
#include <thread>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>
#include <etcdpp/net/io_thread.h>

namespace etcdpp::net {
namespace {

using namespace std::chrono_literals;

bool runs_a_task(IoThread& loop) {
  const auto ran = std::make_shared<std::promise<void>>();
  const std::future<void> done = ran->get_future();
  loop.post([ran] { ran->set_value(); });
  return done.wait_for(60s) == std::future_status::ready;
}

/// Runs `work` as a task in this thread, as soon as the loop sleeps.
template <typename Work>
void run_as_helper(IoThread& loop, Work work) {
  const std::thread::id self = std::this_thread::get_id();
  const auto helped = std::make_shared<std::atomic<bool>>(false);
  while (!*helped) {
    DeferredWakes wakes;
    loop.post([self, helped, work] {
      if (std::this_thread::get_id() == self && !helped->exchange(true)) work();
    });
    if (!loop.help()) std::this_thread::sleep_for(1ms);
  }
}

TEST_CASE("loop seat: a helper is the thread of the loop, writes, and leaves its timers to the loop") {
  struct Alarm final : Timer {
    std::promise<void> fired;
    void on_timer() override { fired.set_value(); }
  } alarm;
  const std::future<void> fired = alarm.fired.get_future();
  const base::SystemClock clock;
  IoThreads threads(1, clock);
  IoThread& loop = threads[0];
  std::atomic<bool> helper_wrote = false;
  loop.on_write_phase([&, self = std::this_thread::get_id()] {
    if (std::this_thread::get_id() == self) helper_wrote = true;
  });
  threads.start();
  run_as_helper(loop, [&] {
    CHECK(loop.is_current());
    loop.arm(alarm, loop.now() + 1ms);
  });
  CHECK(helper_wrote);
  CHECK_FALSE(loop.is_current());
  CHECK(fired.wait_for(60s) == std::future_status::ready);
}

TEST_CASE("loop seat: a stop during the turn of a helper ends the loop") {
  const base::SystemClock clock;
  IoThreads threads(1, clock);
  threads.start();
  std::future<void> stopped;
  run_as_helper(threads[0], [&] {
    stopped = std::async(std::launch::async, [&] { threads.stop(); });
    std::this_thread::sleep_for(100ms);
  });
  CHECK(stopped.wait_for(60s) == std::future_status::ready);
  threads[0].wake();  // so that a failed test ends too
}

TEST_CASE("loop seat: a spare thread serves the loop while others are held up") {
  bool calls_spare = false;
  SUBCASE("after a while") {}
  SUBCASE("when it is called") {
    calls_spare = true;
  }
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  std::atomic<int> held_up = 0;
  const base::SystemClock clock;
  IoThreads threads(1, clock, "spares", 2);
  IoThread& loop = threads[0];
  loop.after_each_turn([&, released] {
    if (held_up == 2) return;
    ++held_up;
    loop.step_away();
    if (calls_spare) loop.call_spare();
    released.wait();
  });
  threads.start();
  // One turn may run several of these tasks.
  for (bool ran = true; ran && held_up < 2;) ran = runs_a_task(loop);
  CHECK(held_up == 2);
  CHECK(runs_a_task(loop));
  release.set_value();
  CHECK(runs_a_task(loop));
}

TEST_CASE("loop seat: holders, helpers and spares run each task once, in order, and never side by side") {
  constexpr std::size_t kPosters = 3;
  constexpr int kEach = 5'000;
  // Only the seat protects these, so a second runner would be a data race.
  std::vector<int> next(kPosters);
  int out_of_order = 0;
  base::Random moods(1);
  std::atomic<std::size_t> finished = 0;

  const base::SystemClock clock;
  IoThreads threads(1, clock, "spares", 2);
  IoThread& loop = threads[0];
  loop.after_each_turn([&] {
    const auto mood = moods.below(4);
    if (mood == 0) return;
    loop.step_away();
    if (mood >= 2) loop.call_spare();
    if (mood == 3) std::this_thread::sleep_for(100us);
    loop.help();
  });
  threads.start();
  std::vector<std::jthread> posters;
  posters.reserve(kPosters);
  for (std::size_t poster = 0; poster < kPosters; ++poster) {
    posters.emplace_back([&, poster] {
      base::Random random(poster);
      for (int i = 0; i < kEach; ++i) {
        if (random.one_in(8)) std::this_thread::sleep_for(20us);
        DeferredWakes wakes;
        loop.post([&, poster, i] {
          out_of_order += next[poster]++ != i ? 1 : 0;
          if (i == kEach - 1) ++finished;
        });
        if (random.one_in(2)) loop.help();
      }
    });
  }
  posters.clear();
  // Nothing wakes the loop here, so a lost wake-up leaves tasks undone.
  for (int waited = 0; finished < kPosters && waited < 60'000; ++waited) std::this_thread::sleep_for(1ms);
  CHECK(finished == kPosters);
  threads.stop();
  CHECK(out_of_order == 0);
}

TEST_CASE("loop seat: a pause or a long turn ends the time for which the sockets were read") {
  base::ManualClock clock;
  IoThread loop(0, clock);
  const auto after = [&](base::Duration time) {
    clock.advance(time);
    loop.step({});
    return loop.attentive_for();
  };
  CHECK(after(5s) >= 5s);
  loop.pause_reading();
  CHECK(after(5s) == 0s);
  loop.resume_reading();
  CHECK(after(2s) == 2s);
  loop.post([&] { clock.advance(3s); });
  CHECK(after(0s) == 0s);
}

}  // namespace
}  // namespace etcdpp::net
