// How watchers that catch up share the reads. A round is one step of the hub, and one answer of the database.
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include <etcdpp/mvcc/watch_hub.h>

#include "watch_testing.h"

namespace etcdpp::mvcc {
namespace {

enum class Source : std::uint8_t { kLog, kDatabase };

/// A history of which every read returns kPerRead revisions. Each revision changes "busy", and the last one "quiet".
class SharedHistory {
 public:
  static constexpr std::int64_t kPerRead = 10;
  static constexpr std::int64_t kReads = 60;
  static constexpr std::int64_t kLast = kPerRead * kReads;

  explicit SharedHistory(Source source, std::size_t watchers_per_round = 512, std::size_t value_bytes = 1)
      : store_(source == Source::kLog ? EventLogOptions{.max_bytes = SIZE_MAX, .history_bytes = SIZE_MAX}
                                      : EventLogOptions{.max_bytes = 1, .history_bytes = 1}),
        hub_(options_with(watchers_per_round), store_.log, listener_, store_, base::Random(1)) {
    store_.history_revisions = kPerRead;
    // Only the first revisions are large.
    while (store_.revision() < kPerRead) store_.put("busy", std::string(value_bytes, 'v'));
    while (store_.revision() < kLast - 1) store_.put("busy", "v");
    store_.put("quiet", "v");
  }

  FakeSink& watch(std::int64_t revision, const char* key = "quiet") {
    FakeSink& sink = sinks_.emplace_back();
    hub_.create(hub_.open(sink, {}), {.range = KeyRange::single(key), .start_revision = revision});
    return sink;
  }

  /// Counts the rounds until `done`, but only up to a number that no test accepts. `arrive` runs before each of them.
  std::int64_t rounds_until(const std::function<bool()>& done, const std::function<void()>& arrive) {
    std::int64_t rounds = 0;
    for (; !done() && rounds < 20 * kReads; ++rounds) {
      arrive();
      hub_.step({});
      if (!store_.requests.empty()) hub_.on_history(store_.answer());
    }
    return rounds;
  }

  /// The rounds until a new watcher has its first event. The others have been arriving for a while.
  std::int64_t wait_of(std::int64_t revision, const std::function<void()>& arrive) {
    rounds_until([rounds = 0]() mutable { return ++rounds > kReads / 2; }, arrive);
    const FakeSink& sink = watch(revision);
    return rounds_until([&sink] { return sink.waiting > 0; }, arrive);
  }

  FakeStore& store() { return store_; }
  const WatchHub& hub() const { return hub_; }

 private:
  static WatchHubOptions options_with(std::size_t watchers_per_round) {
    WatchHubOptions options;
    options.revisions_per_round = kPerRead;
    options.watchers_per_round = watchers_per_round;
    return options;
  }

  FakeStore store_;
  FakeListener listener_;
  std::deque<FakeSink> sinks_;
  WatchHub hub_;
};

constexpr std::int64_t kLast = SharedHistory::kLast;
constexpr std::int64_t kReads = SharedHistory::kReads;
/// A sweep gets every third read. A watcher may have to wait for the end of one sweep, and go with the next.
constexpr std::int64_t kTwoSweeps = kReads * 2 * 3;

void for_both_sources(const std::function<void(Source)>& test) {
  SUBCASE("from the log") {
    test(Source::kLog);
  }
  SUBCASE("from the database") {
    test(Source::kDatabase);
  }
}

TEST_CASE("catching up: a recent watcher waits three reads while old ones keep arriving") {
  for_both_sources([](Source source) {
    SharedHistory history(source);
    base::Random random(7);
    CHECK(history.wait_of(kLast - 3, [&] { history.watch(2); }) <= 3);
    CHECK(history.wait_of(kLast - 3, [&] { history.watch(2 + static_cast<std::int64_t>(random.below(100))); }) <= 3);
  });
}

TEST_CASE("catching up: an old watcher gets most reads while recent ones keep arriving") {
  for_both_sources([](Source source) {
    SharedHistory history(source);
    const auto arrive = [&] {
      history.store().put("busy", "v");
      history.watch(history.store().revision() - 1);
    };
    CHECK(history.wait_of(2, arrive) <= 3 * kReads);
  });
}

TEST_CASE("catching up: every watcher is served within two sweeps, wherever the others arrive") {
  for_both_sources([](Source source) {
    for (const std::int64_t revision : {std::int64_t{2}, kLast / 4, kLast / 2, kLast - 50}) {
      CAPTURE(revision);
      SharedHistory history(source);
      base::Random random(static_cast<std::uint64_t>(revision));
      std::int64_t creeping = 2;
      const auto arrive = [&] {
        for (const std::int64_t start : {std::int64_t{1}, kLast - 1, ++creeping}) history.watch(start);
        history.watch(1 + static_cast<std::int64_t>(random.below(kLast)));
      };
      CHECK(history.wait_of(revision, arrive) <= kTwoSweeps);
    }
  });
}

TEST_CASE("catching up: a watcher is not crowded out of the reads that it shares") {
  for_both_sources([](Source source) {
    // The newcomers are just before it, and use up the places or the bytes of each round.
    for (const std::size_t places : {std::size_t{2}, std::size_t{512}}) {
      CAPTURE(places);
      SharedHistory history(source, places, places == 2 ? 1 : 300'000);
      const auto arrive = [&] {
        for (int n = 0; n < 2; ++n) history.watch(2, "busy").responses_taken = 1;
      };
      arrive();
      const FakeSink& sink = history.watch(3, "busy");
      int rounds = 0;
      history.rounds_until([&] { return sink.waiting > 0 || ++rounds > 12; }, arrive);
      CHECK(sink.waiting > 0);
    }
  });
}

TEST_CASE("catching up: watchers share their reads") {
  for_both_sources([](Source source) {
    SharedHistory history(source);
    const auto all_synced = [&] { return history.hub().lagging() == 0; };
    for (int n = 0; n < 100; ++n) history.watch(2);
    CHECK(history.rounds_until(all_synced, [] {}) == kReads);
    for (std::int64_t revision = kLast; revision > 1; revision -= 3) history.watch(revision);
    CHECK(history.rounds_until(all_synced, [] {}) <= 3 * kReads);
  });
}

TEST_CASE("catching up: a compaction cancels the watchers that wait for their turn") {
  for_both_sources([](Source source) {
    SharedHistory history(source);
    for (std::int64_t revision = 2; revision < kLast / 2; revision += 20) history.watch(revision);
    const FakeSink& old = history.watch(kLast / 4);
    const FakeSink& spared = history.watch(kLast - 50);
    history.rounds_until([rounds = 0]() mutable { return ++rounds > 1; }, [] {});
    history.store().compacted = kLast - 50;
    CHECK(history.rounds_until([&] { return old.responses.back().canceled; }, [] {}) == 1);
    CHECK(old.responses.back().compact_revision == kLast - 50);
    history.rounds_until([&] { return history.hub().lagging() == 0; }, [] {});
    CHECK(spared.waiting == 1);
    CHECK(history.hub().watchers() == 1);
  });
}

}  // namespace
}  // namespace etcdpp::mvcc
