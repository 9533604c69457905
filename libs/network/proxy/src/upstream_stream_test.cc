#include "upstream_stream.h"

#include <algorithm>
#include <array>
#include <list>
#include <vector>

#include <doctest/doctest.h>

#include "client_testing.h"
#include "shared_watches.h"

namespace etcdpp::proxy {
namespace {

/// The proxy between a model of a member and checking clients.
struct UpstreamStreamWorld {
  explicit UpstreamStreamWorld(std::uint64_t seed, bool fragments = false)
      : random(seed),
        watches(thread, keys, {.client = {.max_receive_message = fragments ? 1000 : kMaxWatchResponseBytes}},
                [this](const net::HttpHeaders&, net::GrpcClientHandler& handler) {
                  return std::make_unique<ModelStream>(member, handler);
                }) {}
  UpstreamStreamWorld(const UpstreamStreamWorld&) = delete;
  UpstreamStreamWorld& operator=(const UpstreamStreamWorld&) = delete;
  ~UpstreamStreamWorld() {
    for (CheckingClient& client : clients) client.leave();
    thread.step({});
  }

  CheckingClient& add_client() { return clients.emplace_back(thread, member, watches.upstream_stream_for(authority)); }
  CheckingClient& add_client(const std::string& key, std::int64_t start) {
    CheckingClient& client = add_client();
    client.create({key, start});
    return client;
  }
  std::vector<CheckingClient*> present() {
    std::vector<CheckingClient*> all;
    for (CheckingClient& client : clients) {
      if (!client.done()) all.push_back(&client);
    }
    return all;
  }
  std::size_t member_watchers() const {
    std::size_t count = 0;
    for (const ModelStream* stream : member.streams) count += stream->watchers();
    return count;
  }

  void pass_time(int milliseconds) {
    clock.advance(std::chrono::milliseconds(milliseconds));
    thread.step({});
  }
  /// Everybody does all that there is to do, for more than two intervals of the polls.
  void settle() {
    member.lag = 0;
    for (int round = 0; round < 10; ++round) {
      pass_time(300);
      if (round == 8 && member.hasty) std::ranges::for_each(member.streams, &ModelStream::notify);
      for (bool busy = true; std::exchange(busy, false);) {
        for (ModelStream* stream : member.streams) {
          while (stream->advance(random) || stream->take_request() || stream->deliver(random.one_in(2))) busy = true;
        }
      }
    }
  }
  void end_streams(net::StatusCode code) {
    for (ModelStream* stream : std::vector(member.streams)) stream->fail(code);
  }
  /// The next member may be behind.
  void restart() {
    end_streams(net::StatusCode::kUnavailable);
    member.lag = 0;
    member.lag = std::min(pick(3), member.revision() - std::max<std::int64_t>(member.compacted, 1));
  }
  /// Compacts all but what a slow client has not got. That ends no watcher of a member.
  void compact_what_is_delivered() {
    settle();
    std::int64_t revision = member.revision();
    for (const CheckingClient* client : present()) {
      if (!client->slow()) continue;
      if (client->creating()) return;
      for (const auto& [id, watch] : client->watches) revision = std::min(revision, watch.from);
    }
    member.compacted = std::max(member.compacted, revision);
  }

  std::int64_t pick(std::int64_t below) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(below)));
  }
  void move_client() {
    const std::vector<CheckingClient*> all = present();
    if (all.empty() || (all.size() < 5 && random.one_in(10))) return void(add_client());
    CheckingClient& client = *all[random.below(all.size())];
    const std::int64_t what = pick(30), oldest = std::max<std::int64_t>(member.compacted, 1);
    if (what < 8) {
      const std::int64_t start = random.one_in(2) ? 0 : oldest + pick(member.revision() - oldest + 4);
      // Nothing ever changes the key "quiet".
      client.create({std::array{"a", "a", "b", "quiet"}[random.below(4)], start, random.one_in(3)});
    } else if (what < 10) {
      client.cancel_oldest();
    } else if (what < 11) {
      client.leave();
    } else if (what < 18) {
      client.set_slow(what < 14);
    } else if (what < 24) {
      client.request_progress();
    }
  }
  void move_member() {
    if (member.streams.empty()) return;
    ModelStream& stream = *member.streams[random.below(member.streams.size())];
    const std::int64_t what = pick(50);
    if (what == 0) {
      stream.notify();
    } else if (what < 10) {
      stream.advance(random);
    } else if (what < 28) {
      stream.take_request();
    } else {
      stream.deliver(random.one_in(2));
    }
  }
  /// Clients and member do something that ends no watcher.
  void move() {
    const std::int64_t what = pick(100);
    if (what < 3) {
      member.history.push_back({random.one_in(2) ? "a" : "b", 1 + pick(3)});
    } else if (what < 15) {
      move_client();
    } else if (what < 20) {
      member.lag = std::max<std::int64_t>(member.lag - pick(2), 0);
      pass_time(100);
    } else {
      move_member();
    }
  }

  /// Every watcher that is left gets all its events, and every client its progress. Returns the number of events.
  int check_the_end() {
    for (CheckingClient* client : present()) client->set_slow(false);
    member.history.resize(member.history.size() + 4);
    settle();
    for (CheckingClient* client : present()) client->request_progress();
    settle();
    for (const CheckingClient* client : present()) {
      REQUIRE_FALSE(client->creating());
      for (const auto& [id, watch] : client->watches) REQUIRE(client->awaited(watch) > member.revision());
      REQUIRE((client->watches.empty() || client->progress == member.revision()));
    }
    REQUIRE(member_watchers() <= 3 * member.streams.size());
    int events = 0;
    for (CheckingClient& client : clients) {
      events += client.events;
      client.leave();
    }
    REQUIRE(member.streams.empty());
    REQUIRE(watches.stats().upstream_watchers == 0);
    REQUIRE(watches.stats().watchers == 0);
    return events;
  }
  void check_that_nothing_has_ended() const {
    for (const CheckingClient& client : clients) {
      REQUIRE(client.compacted == 0);
      REQUIRE(client.status.value_or(net::Status()).message.empty());
    }
  }

  base::Random random;
  base::ManualClock clock;
  std::list<CheckingClient> clients;  // tasks of the thread refer to them
  net::IoThread thread{0, clock};
  ModelMember member;
  const KeyNamespace keys{""};
  SharedWatches watches;
  net::HttpHeaders authority;
};

constexpr std::uint64_t kSeeds = 120;
constexpr int kMoves = 1500;

TEST_CASE(
    "upstream stream: restarts and compactions of what was delivered end no watcher, and each gets its events once") {
  int events = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    UpstreamStreamWorld world(seed, seed % 2 == 0);
    world.member.hasty = seed % 3 == 0;
    if (seed % 5 == 0) world.authority = {{"token", "t"}};
    for (int i = 0; i < kMoves; ++i) {
      world.move();
      if (world.random.one_in(300)) world.restart();
      if (!world.random.one_in(400)) continue;
      world.compact_what_is_delivered();
      if (world.random.one_in(2)) world.restart();
    }
    events += world.check_the_end();
    world.check_that_nothing_has_ended();
  }
  CHECK(events > 10'000);
}

TEST_CASE(
    "upstream stream: after any compaction, a watcher either gets all its events or is told that it is compacted") {
  int compacted = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    UpstreamStreamWorld world(seed, seed % 2 == 0);
    if (seed % 3 == 0) world.authority = {{"token", "t"}};
    for (int i = 0; i < kMoves; ++i) {
      world.move();
      if (world.random.one_in(300)) world.restart();
      if (world.random.one_in(100)) world.member.compacted = world.member.revision();
    }
    world.check_the_end();
    for (const CheckingClient& client : world.clients) compacted += client.compacted;
  }
  CHECK(compacted > 100);
}

TEST_CASE("upstream stream: watchers outlive their token, however slow their clients are") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    UpstreamStreamWorld world(seed, seed % 2 == 0);
    world.authority = {{seed % 3 == 0 ? "token" : "authorization", "t"}};
    for (int i = 0; i < kMoves; ++i) {
      world.member.tokens_expired = i > kMoves / 2;
      world.move();
    }
    world.check_the_end();
    world.check_that_nothing_has_ended();
  }
}

TEST_CASE("upstream stream: a message that is too large for the shared stream ends only the call that it belongs to") {
  for (std::uint64_t seed = 1; seed <= kSeeds / 4; ++seed) {
    CAPTURE(seed);
    UpstreamStreamWorld world(seed);
    for (int i = 0; i < kMoves; ++i) {
      if (i == kMoves / 2) world.end_streams(net::StatusCode::kResourceExhausted);
      world.move();
    }
    world.check_the_end();
    world.check_that_nothing_has_ended();
  }
  UpstreamStreamWorld world(1);
  const CheckingClient &one = world.add_client("a", 0), &other = world.add_client("b", 0);
  world.settle();
  world.end_streams(net::StatusCode::kResourceExhausted);
  world.settle();
  REQUIRE(world.member.streams.size() == 2);
  world.member.streams[0]->fail(net::StatusCode::kResourceExhausted);
  CHECK(one.done() != other.done());
}

TEST_CASE("upstream stream: a client whose watcher the next member refuses is told to open a new stream") {
  UpstreamStreamWorld world(1);
  world.authority = {{"token", "t"}};
  const CheckingClient& client = world.add_client("a", 0);
  world.settle();
  world.member.tokens_expired = true;
  world.restart();
  world.settle();
  CHECK(client.status.value_or(net::Status()).code == net::StatusCode::kUnavailable);
}

TEST_CASE(
    "upstream stream: a quiet watcher from the past gets ahead, however many requests for progress were dropped") {
  UpstreamStreamWorld world(1);
  world.member.history.resize(10);
  world.add_client("a", 2);
  ModelStream& stream = *world.member.streams[0];
  for (int i = 0; i < 20; ++i) {
    while (stream.take_request() || stream.deliver(true)) {
    }
    world.pass_time(1500);
  }
  world.add_client("b", 2);
  world.compact_what_is_delivered();
  world.restart();
  world.settle();
  world.check_that_nothing_has_ended();
}

TEST_CASE("upstream stream: a watcher in the future is shared, and keeps no other client from its progress") {
  UpstreamStreamWorld world(1);
  world.add_client("a", 1000);
  world.add_client("a", 2);
  CheckingClient& asking = world.add_client("b", 0);
  world.settle();
  CHECK(world.member_watchers() == 2);
  asking.request_progress();
  world.settle();
  CHECK(asking.progress == 1);
}

TEST_CASE(
    "upstream stream: an answer about progress that a creation has overtaken does not count for the new watcher") {
  UpstreamStreamWorld world(1);
  world.member.history.push_back({"a", 1});
  CheckingClient& asking = world.add_client("b", 0);
  world.settle();
  asking.request_progress();
  const CheckingClient& late = world.add_client("a", 2);
  ModelStream& stream = *world.member.streams[0];
  while (stream.take_request() || stream.deliver(true)) {
  }
  world.end_streams(net::StatusCode::kUnavailable);
  world.settle();
  CHECK(late.events == 1);
}

}  // namespace
}  // namespace etcdpp::proxy
