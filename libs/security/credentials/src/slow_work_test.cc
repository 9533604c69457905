#include <etcdpp/credentials/slow_work.h>

#include <future>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace etcdpp::credentials {

namespace {
/// Keeps the only thread of `pool` busy until the result gets its value. The job's `done` owns `witness`.
std::promise<void> occupy(SlowWork& pool, std::shared_ptr<bool> witness) {
  std::promise<void> begun, release;
  const std::future<void> running = begun.get_future();
  auto work = [begun = std::move(begun), released = release.get_future()]() mutable {
    begun.set_value();
    released.wait();
  };
  REQUIRE(pool.run(SlowWork::Lane::kLogin, {std::move(work), [witness = std::move(witness)] { *witness = true; }}));
  running.wait();
  return release;
}
}  // namespace

TEST_CASE("slow work: a full lane refuses, and does not hold up the others") {
  SlowWork pool(1, 2);
  std::promise<void> release = occupy(pool, std::make_shared<bool>());
  std::string order;
  std::promise<void> over;
  CHECK(pool.run(SlowWork::Lane::kLogin, {[&] { order += 'a'; }, [] {}}));
  CHECK(pool.run(SlowWork::Lane::kLogin, {[&] { order += 'b'; }, [&] { over.set_value(); }}));
  CHECK_FALSE(pool.run(SlowWork::Lane::kLogin, {[&] { order += 'c'; }, [] {}}));
  CHECK(pool.run(SlowWork::Lane::kSigning, {[&] { order += 's'; }, [] {}}));
  release.set_value();
  over.get_future().wait();
  pool.stop();
  CHECK(order == "sab");
}

TEST_CASE("slow work: stop does not wait for a running job, and destroys what would report it") {
  SlowWork pool(1, 2);
  const auto witness = std::make_shared<bool>(false);
  std::promise<void> release = occupy(pool, witness);
  pool.stop();
  CHECK(witness.use_count() == 1);
  CHECK_FALSE(*witness);
  CHECK_FALSE(pool.run(SlowWork::Lane::kLogin, {[] {}, [] {}}));
  release.set_value();
}

}  // namespace etcdpp::credentials
