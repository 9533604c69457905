#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/mvcc/key_spans.h>
#include <etcdpp/mvcc/watch_hub.h>

#include "watch_testing.h"

namespace etcdpp::mvcc {
namespace {

std::string directory_key(std::uint64_t directory) {
  return "/" + std::to_string(10'000 + directory) + "/";
}

/// A hub whose watchers each watch one directory, or everything.
struct DirectoryWatchers {
  DirectoryWatchers(const EventLogOptions& log, const WatchHubOptions& options)
      : store(log), hub(options, store.log, listener, store, base::Random(1)) {}

  void watch(WatchHub::Stream& stream, std::uint64_t directory, bool prev_kv = false) {
    const std::string first = directory_key(directory), end = first + "~";
    hub.create(stream, {.range = KeyRange::interval(first, end), .prev_kv = prev_kv});
  }
  /// One revision that puts or deletes so many keys in each of the directories.
  void change(const std::vector<std::uint64_t>& directories, std::size_t keys,
              const std::optional<std::string>& value) {
    std::vector<std::pair<std::string, std::optional<std::string>>> changes;
    for (const std::uint64_t directory : directories)
      for (std::size_t i = 0; i < keys; ++i)
        changes.emplace_back(directory_key(directory) + std::to_string(10'000 + i), value);
    store.apply(changes, value ? 1 : keys);
  }
  /// Returns the number of reads of the database.
  std::size_t settle() {
    std::size_t reads = 0;
    while (hub.step({}) || !store.requests.empty()) {
      if (store.requests.empty()) continue;
      hub.on_history(store.answer());
      ++reads;
    }
    return reads;
  }

  FakeStore store;
  FakeListener listener;
  FakeSink quiet, heavy;
  WatchHub hub;
  WatchHub::Stream& quiet_stream = hub.open(quiet, {});
  WatchHub::Stream& heavy_stream = hub.open(heavy, {});
};

std::size_t events_received(const FakeSink& sink) {
  std::size_t events = 0;
  for (const SeenResponse& response : sink.responses) events += response.events.size();
  return events;
}

WatchHubOptions small_pass_options() {
  WatchHubOptions options;
  options.events_at_once = 100;
  options.matches_per_pass = 500;
  options.matches_per_revision = 2'000;
  return options;
}

TEST_CASE("key spans: overlaps() agrees with a search through all keys") {
  base::Random random(1);
  for (int round = 0; round < 2'000; ++round) {
    KeySpans spans;
    std::vector<std::string> covered;
    for (std::uint64_t n = random.below(6); n > 0; --n) {
      std::uint64_t at = random.below(40);
      spans.add(covered.emplace_back(directory_key(at)));
      while (!random.one_in(4)) spans.extend(covered.emplace_back(directory_key(++at)));
    }
    spans.sort();
    const std::uint64_t from = random.below(50);
    const std::string first = directory_key(from), end = directory_key(from + 1 + random.below(5));
    for (const KeyRange& range : {KeyRange::single(first), KeyRange::interval(first, end), KeyRange::from(first)})
      REQUIRE(spans.overlaps(range) ==
              std::ranges::any_of(covered, [&](const std::string& key) { return range.contains(key); }));
  }
}

TEST_CASE("key spans: too many spans are joined, but not across directories") {
  KeySpans spans;
  const auto key_of = [](std::uint64_t i) { return directory_key(i % 10 * 2) + std::to_string(i); };
  for (std::uint64_t i = 0; i < 5'000; ++i) spans.add(key_of(i));
  spans.sort(2'000);
  CHECK(spans.memory_bytes() <= 2'000);
  for (std::uint64_t i = 0; i < 5'000; ++i) REQUIRE(spans.overlaps(KeyRange::single(key_of(i))));
  for (std::uint64_t odd = 1; odd < 20; odd += 2) CHECK_FALSE(spans.overlaps(KeyRange::single(directory_key(odd))));
}

TEST_CASE("watch hub: wide revisions of any shape leave the watchers outside them synced") {
  constexpr std::uint64_t kQuiet = 40;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    base::Random random(seed);
    // A small log holds none of the deletions, or some of them. A large one keeps no spans for them.
    const std::size_t log_bytes = std::size_t{30'000} << random.below(random.one_in(2) ? 2 : 12);
    DirectoryWatchers w({.max_bytes = log_bytes, .history_bytes = log_bytes / 4}, small_pass_options());
    // The quiet watchers have the even directories, and the wide revisions change odd ones in any order.
    const std::size_t keys = 20 + random.below(150);
    std::vector<std::vector<std::uint64_t>> wide(1 + random.below(3));
    std::size_t changed = 0;
    for (std::uint64_t i = 0; i < kQuiet; i += 1 + random.below(5), changed += keys)
      wide[random.below(wide.size())].push_back(i * 17 % kQuiet * 2 + 1);
    for (const auto& directories : wide) w.change(directories, keys, "old");
    w.store.publish();
    for (std::uint64_t i = 0; i < kQuiet; ++i) w.watch(w.quiet_stream, 2 * i);
    const std::size_t heavy_watchers = random.below(4);
    for (std::size_t i = 0; i < heavy_watchers; ++i)
      w.hub.create(w.heavy_stream, {.range = KeyRange::all(), .prev_kv = random.one_in(2)});

    w.change({0}, 1, "before");
    for (const auto& directories : wide)
      w.change(directories, keys,
               log_bytes > 400'000 && random.one_in(2) ? std::optional<std::string>("new") : std::nullopt);
    for (std::uint64_t i = 0; i < 3; ++i) w.change({2 * random.below(kQuiet)}, 1, "after");
    w.store.publish();
    // A compaction cancels every watcher that falls behind.
    const bool compacts = !random.one_in(3);
    if (compacts) w.store.compacted = w.store.revision();
    w.settle();
    CHECK(std::ranges::none_of(w.quiet.responses, &SeenResponse::canceled));
    CHECK(events_received(w.quiet) == 4);
    if (!compacts) CHECK(events_received(w.heavy) == heavy_watchers * (changed + 4));
  }
}

TEST_CASE("watch hub: watchers with a few keys each in a wide revision catch up together") {
  WatchHubOptions options = small_pass_options();
  options.watchers_per_round = 100;
  options.events_per_slice = 10;
  options.lookups_at_once = 1;
  DirectoryWatchers w({.max_bytes = 50'000, .history_bytes = 0}, options);
  std::vector<std::uint64_t> directories(400);
  for (std::uint64_t i = 0; i < directories.size(); ++i) directories[i] = i;
  w.change(directories, 5, "old");
  w.store.publish();
  for (const std::uint64_t directory : directories) w.watch(w.quiet_stream, directory, true);
  w.change(directories, 5, std::nullopt);
  w.store.publish();
  CHECK(w.settle() == 4);
  CHECK(events_received(w.quiet) == 2'000);
}

TEST_CASE("watch hub: a crowd of other watchers neither delays nor cancels a quiet one") {
  DirectoryWatchers w({}, small_pass_options());
  for (int i = 0; i < 50; ++i) w.change({1}, 1, "history");
  w.store.publish();
  w.watch(w.quiet_stream, 0);
  WatchCreate crowd{.range = KeyRange::all()};
  SUBCASE("they start at revision 1") {
    crowd.start_revision = 1;
  }
  SUBCASE("they filter out all events") {
    crowd.no_put = true;
  }
  SUBCASE("they start in the future") {
    crowd.start_revision = 1'000;
  }
  for (int i = 0; i < 10'000; ++i) w.hub.create(w.heavy_stream, crowd);
  for (std::size_t round = 1; round <= 4; ++round) {
    w.change({1}, 1, "other");
    w.change({0, 1, 2}, 1, "own");
    w.change({1}, 1, "other");
    w.store.publish();
    if (round > 1 || crowd.no_put) w.store.compacted = w.store.revision();
    w.hub.step({});
    CHECK(events_received(w.quiet) == round);
    if (!w.store.requests.empty()) w.hub.on_history(w.store.answer());
  }
}

}  // namespace
}  // namespace etcdpp::mvcc
