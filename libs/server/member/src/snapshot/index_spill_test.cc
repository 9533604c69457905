#include "index_spill.h"

#include <deque>
#include <filesystem>
#include <fstream>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/random.h>

namespace etcdpp::server {
namespace {

/// The number of this process's mappings of files that were created without a name.
std::size_t nameless_mappings() {
  std::ifstream maps("/proc/self/maps");
  std::size_t count = 0;
  for (std::string line; std::getline(maps, line);) count += line.contains("/#") ? 1 : 0;
  return count;
}

TEST_CASE("index spill: the index stays right while it moves to disk, is changed, and comes back") {
  constexpr std::int64_t kKeys = 12'000;
  const auto key_of = [](std::int64_t i) { return std::to_string(i) + std::string(1'000, 'k'); };
  const std::size_t mappings_before = nameless_mappings();
  const auto index = std::make_shared<mvcc::TreeIndex>();
  std::vector<std::int64_t> modified(kKeys);
  std::int64_t revision = 1;
  const auto change = [&](std::int64_t i) {
    modified[i] = ++revision;
    index->put(key_of(i), {revision, 0}, 1);
    index->reclaim(index->publish().garbage);
  };
  const auto wrong_keys = [&] {
    int wrong = 0;
    for (std::int64_t i = 0; i < kKeys; ++i)
      wrong += index->current().get(key_of(i), revision).value().modified.main == modified[i] ? 0 : 1;
    return wrong;
  };
  for (std::int64_t i = 0; i < kKeys; ++i) change(i);

  std::string directory = std::filesystem::temp_directory_path();
  std::size_t max_steps = SIZE_MAX, max_bytes = SIZE_MAX;
  // With AddressSanitizer, the index has no regions.
  bool moves = !index->lend_memory().empty();
  index->take_memory_back(0);
  SUBCASE("completely") {}
  SUBCASE("the transfer ends early") {
    max_steps = 10;
  }
  SUBCASE("the disk has too little space") {
    max_bytes = 1 << 20;
    moves = false;
  }
  SUBCASE("the file cannot be created") {
    directory = "/dev/null";
    moves = false;
  }

  std::deque<std::move_only_function<void()>> queue;
  const auto enqueue = [&](std::move_only_function<void()> work) { queue.push_back(std::move(work)); };
  base::Random random(1);
  const auto run_steps = [&](std::size_t steps) {
    for (std::size_t step = 0; step < steps && !queue.empty(); ++step, queue.pop_front()) {
      queue.front()();
      for (int n = 0; step == 2 && n < 100; ++n) change(static_cast<std::int64_t>(random.below(kKeys)));
    }
  };
  const auto spill = std::make_shared<IndexSpill>(IndexSpill::Options{.index = index,
                                                                      .directory = directory,
                                                                      .min_bytes = 0,
                                                                      .max_bytes = max_bytes,
                                                                      .logger = base::null_logger(),
                                                                      .post_to_apply = enqueue,
                                                                      .wake_apply = [] {},
                                                                      .run_slowly = enqueue});
  spill->start();
  run_steps(max_steps);
  CHECK((nameless_mappings() > mappings_before) == moves);
  change(0);
  CHECK(wrong_keys() == 0);

  spill->end();
  run_steps(SIZE_MAX);
  while (index->repack(500)) index->reclaim(index->publish().garbage);
  CHECK(nameless_mappings() == mappings_before);
  CHECK(wrong_keys() == 0);
}

}  // namespace
}  // namespace etcdpp::server
