#include <doctest/doctest.h>

#include <atomic>
#include <thread>
#include <vector>

#include <etcdpp/base/mailbox.h>

#include "baton.h"

using etcdpp::server::Baton;

TEST_CASE("baton: one runs, nothing that was brought is left") {
  etcdpp::base::Mailbox<int> box(1 << 20);
  std::atomic<int> inside{0};
  std::atomic<bool> overlapped{false};
  long sum = 0;  // only the baton protects it, so a second runner would be a data race
  std::vector<int> taken;
  Baton baton;
  const auto step = [&] {
    if (inside.fetch_add(1) != 0) overlapped = true;
    const bool did = box.take(taken);
    for (int x : taken) sum += x;
    taken.clear();
    inside.fetch_sub(1);
    return did;
  };
  constexpr int kEach = 20'000;
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t)
    threads.emplace_back([&] {
      for (int i = 0; i < kEach; ++i) {
        box.try_push(1);
        while (baton.run(step)) {}
      }
    });
  for (std::thread& thread : threads) thread.join();
  CHECK(!overlapped);
  CHECK(sum == 4 * kEach);
}

TEST_CASE("baton: a runner to whom others bring work without end is released") {
  Baton baton;
  int steps = 0;
  // Each step brings new work, as a second thread would.
  CHECK(baton.run([&] {
    CHECK_FALSE(baton.run([] { return true; }));
    ++steps;
    return false;
  }));
  CHECK(steps == Baton::kMostSteps);
  CHECK_FALSE(baton.run([] { return false; }));
}

TEST_CASE("baton: work can be left to a holder, and only to one") {
  Baton baton;
  CHECK_FALSE(baton.leave_to_holder());
  CHECK(baton.run([&] { return !baton.leave_to_holder(); }, 1));
  CHECK_FALSE(baton.leave_to_holder());
}
