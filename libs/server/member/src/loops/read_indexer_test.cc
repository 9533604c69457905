#include <doctest/doctest.h>

#include <atomic>
#include <set>
#include <string>
#include <vector>

#include <etcdpp/base/bytes.h>
#include <etcdpp/member/loops/read_indexer.h>
#include <etcdpp/state/errc.h>

using namespace etcdpp;

namespace {

class InlineExecutor final : public base::Executor {
 public:
  void post(base::Task task) override { task(); }
  bool is_current() const override { return true; }
  base::Instant now() const override { return {}; }
};

struct Fixture {
  base::ManualClock clock;
  server::RequestIdGenerator ids{1, 0};
  std::vector<base::SharedBytes> rounds;
  bool inbox_full = false;
  std::atomic<std::uint64_t> applied{0};
  server::ReadIndexer indexer{ids, clock, [this](base::SharedBytes context) {
                                if (inbox_full) return false;
                                rounds.push_back(std::move(context));
                                return true;
                              }};
  InlineExecutor home;
  server::AnswerBatch answers;
  std::string log;

  void ask(const char* name, server::ReadIndexer::Until until = server::ReadIndexer::Until::kApplied) {
    indexer.request(
        [this, name](base::Result<> result) { log += std::string(name) + (result ? " ok;" : " " + result.error().code.message() + ";"); },
        home, clock.now() + std::chrono::seconds(7), until);
  }
  void step() {
    indexer.step(answers);
    answers.flush();
  }
  void confirm(const raft::ReadState& state) {
    indexer.confirmed(state, applied, answers);
    answers.flush();
  }
  void release(std::uint64_t index) {
    applied = index;
    indexer.release(index, answers);
    answers.flush();
  }
};

}  // namespace

TEST_CASE("read indexer: reads that wait share a round and run once its index is applied") {
  Fixture f;
  f.ask("a");
  f.ask("b");
  f.step();
  REQUIRE(f.rounds.size() == 1);
  f.ask("c");
  f.step();
  REQUIRE(f.rounds.size() == 2);
  f.confirm({10, f.rounds[0]});
  f.release(9);
  CHECK(f.log.empty());
  f.release(10);
  CHECK(f.log == "a ok;b ok;");
  f.confirm({10, f.rounds[1]});
  CHECK(f.log == "a ok;b ok;c ok;");
}

TEST_CASE("read indexer: whoever only asks for the leader does not wait for apply") {
  Fixture f;
  f.ask("read");
  f.ask("renewal", server::ReadIndexer::Until::kConfirmed);
  f.step();
  f.confirm({10, f.rounds[0]});
  CHECK(f.log == "renewal ok;");
  f.release(10);
  CHECK(f.log == "renewal ok;read ok;");
}

TEST_CASE("read indexer: a later answer covers earlier rounds, an unknown one nothing") {
  Fixture f;
  f.ask("a");
  f.step();
  f.ask("b");
  f.step();
  f.confirm({3, base::SharedBytes(std::string_view("nonsense"))});
  f.confirm({3, base::SharedBytes(std::string_view("x"))});
  f.release(100);
  CHECK(f.log.empty());
  f.confirm({5, f.rounds[1]});
  f.release(5);
  CHECK(f.log == "a ok;b ok;");
}

TEST_CASE("read indexer: asked again after half a second, given up at the deadline, failed by a change of leader") {
  Fixture f;
  f.inbox_full = true;
  f.ask("a");
  f.step();
  CHECK(f.rounds.empty());
  f.inbox_full = false;
  f.clock.advance(std::chrono::milliseconds(500));
  f.step();
  CHECK(f.rounds.size() == 1);
  f.step();
  CHECK(f.rounds.size() == 1);
  f.clock.advance(std::chrono::milliseconds(500));
  f.step();
  CHECK(f.rounds.size() == 2);
  f.clock.advance(std::chrono::seconds(7));
  f.step();
  CHECK(f.log == "a etcdserver: request timed out;");
  f.log.clear();
  f.ask("b", server::ReadIndexer::Until::kConfirmed);
  f.ask("c");
  f.step();
  f.indexer.leader_changed(f.answers);
  f.indexer.leader_found();
  f.step();
  f.confirm({0, f.rounds.back()});
  CHECK(f.log == "b etcdserver: leader changed;c ok;");
}

TEST_CASE("read indexer: a confirmed read waits for a slow apply loop, but not for ever") {
  Fixture f;
  f.ask("a");
  f.step();
  f.confirm({5, f.rounds[0]});
  f.clock.advance(std::chrono::seconds(8));
  f.ask("b");
  f.step();
  f.confirm({6, f.rounds[1]});
  CHECK(f.log.empty());
  f.clock.advance(server::ReadIndexer::kApplyPatience);
  f.step();
  f.release(6);
  CHECK(f.log == "a etcdserver: request timed out;b ok;");
}

TEST_CASE("read indexer: no context is sent twice, and the answer to any of them counts") {
  for (const std::size_t answered : {0, 1, 2}) {
    Fixture f;
    f.ask("a");
    for (int i = 0; i < 3; ++i) {
      f.step();
      f.clock.advance(std::chrono::milliseconds(500));
    }
    std::set<std::string> contexts;
    for (const base::SharedBytes& context : f.rounds) contexts.emplace(context.view());
    REQUIRE(contexts.size() == 3);
    f.ask("later");
    f.step();
    f.confirm({0, f.rounds[answered]});
    CHECK(f.log == "a ok;");
  }
}

TEST_CASE("read indexer: the same id of another process confirms nothing") {
  Fixture f;
  f.ask("a");
  f.step();
  std::string foreign(f.rounds[0].view());
  ++foreign.back();
  f.confirm({0, base::SharedBytes(foreign)});
  CHECK(f.log.empty());
}

TEST_CASE("read indexer: a silent leader is asked again and counted once, however many rounds wait") {
  Fixture f;
  constexpr std::size_t kReads = 3000;
  for (std::size_t i = 0; i < kReads; ++i) {
    f.ask("r");
    f.step();
    f.clock.advance(std::chrono::milliseconds(1));
  }
  CHECK(f.rounds.size() == kReads + 5);
  CHECK(f.indexer.slow_rounds() == 1);
  f.indexer.leader_changed(f.answers);
  CHECK(f.indexer.failed_rounds() == 1);
}

TEST_CASE("read indexer: a new leader is asked at once") {
  Fixture f;
  f.ask("a");
  f.step();
  f.indexer.leader_found();
  f.step();
  f.step();
  REQUIRE(f.rounds.size() == 2);
  f.confirm({0, f.rounds[1]});
  CHECK(f.log == "a ok;");
  CHECK(f.indexer.slow_rounds() == 0);
}
