#include <etcdpp/repair/examine.h>

#include <doctest/doctest.h>

#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/repair/start_checks.h>
#include <etcdpp/wal/layout.h>
#include <etcdpp/wal/remains.h>
#include <etcdpp/wal/wal.h>

#include <support/fault_env.h>

namespace etcdpp::repair {
namespace {

constexpr const char* kLog = "/data/member/wal";
constexpr std::uint64_t kSmallSegment = 4096;

/// The closed log of one of three members, with several segments and overwritten entries, and its promises.
struct Written {
  explicit Written(std::uint64_t seed) : env(seed), random(seed) {
    const auto log = wal::Wal::create(env, kLog, {1, 9}, {.segment_size = kSmallSegment}).value();
    raft::HardState state{2, ~raft::NodeId{0} / 3, 0};
    while (entries.size() < 50) {
      if (random.below(8) == 0) {
        ++state.term;
        entries.resize(state.commit + random.below(entries.size() - state.commit + 1));
      }
      state.commit += random.below(entries.size() - state.commit + 1);
      entries.push_back({.term = state.term,
                         .index = entries.size() + 1,
                         .data = base::SharedBytes(std::string(random.below(300), 'v'))});
      REQUIRE(log->save(state, {&entries.back(), 1}));
    }
    promises = {.member_id = 1, .cluster_id = 9, .term = state.term, .vote = state.vote};
    promises.segment = wal::parse_segment_name(log->tail_name())->sequence;
    for (const std::uint64_t id : {1U, 2U, 3U}) promises.members.push_back({id, {}, false, "", {}});
    // The seals and this record keep the damage of the tests away from the end, where it could pass for a crash.
    last_batch = log->tail_offset();
    REQUIRE(log->append_snapshot({1, entries.front().term, raft::ConfState()}));
    REQUIRE(log->close());
    REQUIRE(PromiseFile::open(env, "/data").value()->write(promises));
    commit = state.commit;
    for (const std::string& name : env.list(kLog).value_or(std::vector<std::string>()))
      if (name.ends_with(".wal")) segments.push_back(std::string(kLog) + "/" + name);
  }

  void damage() {
    const std::string& path = segments[random.below(segments.size())];
    std::string bytes = env.contents(path);
    const std::size_t size = path == segments.back() ? last_batch : bytes.size();
    if (size == 0) return;
    const std::size_t at = random.below(size), sector = at / 512 * 512;
    const std::size_t length = std::min<std::size_t>(512, size - sector);
    switch (random.below(4)) {
      case 0:
        bytes[at] = static_cast<char>(bytes[at] ^ (1 << random.below(8)));
        break;
      case 1:
        bytes.replace(sector, length, length, '\0');
        break;
      case 2:
        bytes.replace(sector, length, bytes.substr(random.below(size - length + 1) / 512 * 512, length));
        break;
      default:
        bytes.resize(path == segments.back() ? bytes.size() : at);
    }
    env.plant(path, bytes);
  }

  Decision decision(const Setting& setting = {.data_dir = "/data"}, Finding::Kind kind = Finding::Kind::kUnclear) {
    return decide(examine(env, setting, kind).value().facts);
  }

  test::FaultEnv env;
  base::Random random;
  std::vector<raft::Entry> entries;
  std::vector<std::string> segments;
  Promises promises;
  raft::Index commit = 0;
  std::size_t last_batch = 0;
};

TEST_CASE("start checks: a lost segment, a lost term and a fence each lead to a repair of the WAL") {
  Written written(1);
  const StartChecks checks(written.env, "/data", "");
  const raft::HardState state{written.promises.term, written.promises.vote, 0};
  CHECK(checks.check_segment(written.promises));
  CHECK(checks.check_hard_state(written.promises, state));
  CHECK(checks.check_known_loss(written.promises));

  ++written.promises.segment;
  ++written.promises.term;
  REQUIRE(KnownLoss(written.env, "/data", "").fence());
  for (const base::Result<>& checked :
       {checks.check_segment(written.promises), checks.check_hard_state(written.promises, state),
        checks.check_known_loss(written.promises)}) {
    REQUIRE(!checked);
    CHECK((checks.classify(checked.error()) == Finding::Kind::kLogRefused));
    CHECK(!checked.error().cause().contains("--force"));
  }
  CHECK(!checks.classify(base::Error(std::make_error_code(std::errc::not_enough_memory))));
}

TEST_CASE("start checks: a dry run compares a database of etcd with the WAL") {
  Written written(1);
  const StartChecks checks(written.env, "/data", "");
  const auto code_for = [&](DatabasePosition position, const std::string& member) {
    const auto checked = checks.dry_run(EtcdDatabase{position, {member}});
    return checked ? std::error_code() : checked.error().code;
  };
  const raft::Entry& last = written.entries.back();
  CHECK(!code_for({last.index, last.term}, "1"));
  CHECK(code_for({last.index, last.term}, "2") == make_error_code(Errc::kFilesMismatch));
  CHECK(code_for({last.index, last.term + 1}, "1") == make_error_code(Errc::kFilesMismatch));
  CHECK(code_for({last.index + 1, last.term}, "1") == make_error_code(wal::Errc::kLogEndsEarly));
}

TEST_CASE("examine: whatever the damage, the floor covers the log, and what is called intact is right") {
  int exact = 0, unbounded = 0, rests = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Written written(seed);
    REQUIRE(written.decision().action == Action::kNone);
    for (auto count = 1 + written.random.below(3); count > 0; --count) written.damage();
    const Decision decision = written.decision({.data_dir = "/data"}, Finding::Kind::kLogRefused);
    REQUIRE(decision.action == Action::kRefill);
    CHECK(decision.floor.term == written.promises.term);
    CHECK(std::pair(decision.floor.log_term, decision.floor.index) >= std::pair(written.entries.back().term, 50UL));
    ++(decision.floor.index == raft::kNoLimit ? unbounded : exact);

    const auto rest = wal::read_remains(written.env, kLog, written.commit).value().rest;
    if (!rest) continue;
    ++rests;
    REQUIRE(rest->size() == written.entries.size() - written.commit);
    for (const raft::Entry& entry : *rest) {
      CHECK(entry.term == written.entries.at(entry.index - 1).term);
      CHECK(entry.data.view() == written.entries.at(entry.index - 1).data.view());
    }
  }
  CHECK(exact > 100);
  CHECK(unbounded > 10);
  CHECK(rests > 100);
}

TEST_CASE("examine: a torn tail is no damage") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Written written(seed);
    {
      const auto log = wal::Wal::open(written.env, kLog, {}).value().wal;
      const raft::Entry large{.term = 99, .index = 51, .data = base::SharedBytes(std::string(3000, 'v'))};
      REQUIRE(log->append({99, 0, 0}, {&large, 1}));
      REQUIRE(log->seal());
    }
    written.env.crash(test::FaultEnv::Loss::kRandom);
    CHECK(written.decision().action == Action::kNone);
  }
}

TEST_CASE("examine: a lost end leaves only the term") {
  Written written(1);
  SUBCASE("the newest segment") {
    REQUIRE(written.env.remove(written.segments.back()));
  }
  SUBCASE("the whole log") {
    REQUIRE(written.env.remove_tree(kLog));
  }
  SUBCASE("a fence beside a WAL that looks whole") {
    REQUIRE(KnownLoss(written.env, "/data", {}).fence());
  }
  SUBCASE("a later term") {
    ++written.promises.term;
    REQUIRE(PromiseFile::open(written.env, "/data").value()->write(written.promises));
  }
  SUBCASE("a checksum error of the file system") {
    written.env.on_call = [&](test::FaultEnv::Call call, const std::string& path) {
      const bool fails = call == test::FaultEnv::Call::kRead && path == written.segments.back();
      return fails ? std::optional(std::errc::bad_message) : std::nullopt;
    };
  }
  SUBCASE("an unreadable segment") {
    written.env.on_call = [&](test::FaultEnv::Call call, const std::string& path) {
      const bool fails = call == test::FaultEnv::Call::kRead && path == written.segments.back();
      return fails ? std::optional(std::errc::io_error) : std::nullopt;
    };
  }
  CHECK(written.decision() == Decision{.action = Action::kRefill, .floor = raft::Floor::above(written.promises.term)});
}

TEST_CASE("examine: what is no damage leads to no repair") {
  Written written(1);
  SUBCASE("a --wal-dir that is new, absent or empty") {
    const Setting setting{.data_dir = "/data", .wal_dir = "/log"};
    written.env.plant("/log/other", "");
    CHECK(written.decision(setting).reason == Reason::kFilesMayBeElsewhere);
    written.promises.wal_dir = "/log";
    REQUIRE(PromiseFile::open(written.env, "/data").value()->write(written.promises));
    CHECK(written.decision(setting).action == Action::kRefill);
    REQUIRE(written.env.remove("/log/other"));
    CHECK(written.decision(setting).reason == Reason::kFilesMayBeElsewhere);
    REQUIRE(written.env.remove_tree("/log"));
    CHECK(written.decision(setting).reason == Reason::kFilesMayBeElsewhere);
  }
  SUBCASE("an old copy of the log, without the --wal-dir of the last start") {
    written.promises.wal_dir = "/log";
    ++written.promises.term;
    REQUIRE(PromiseFile::open(written.env, "/data").value()->write(written.promises));
    CHECK(written.decision().reason == Reason::kFilesMayBeElsewhere);
  }
  SUBCASE("an absent data directory beside a --wal-dir") {
    const Setting setting{.data_dir = "/unmounted", .wal_dir = kLog, .names_others = true};
    CHECK(written.decision(setting, Finding::Kind::kDatabase).reason == Reason::kFilesMayBeElsewhere);
  }
  SUBCASE("a permission") {
    written.env.on_call = [&](test::FaultEnv::Call, const std::string& path) {
      return path == written.segments.front() ? std::optional(std::errc::permission_denied) : std::nullopt;
    };
    CHECK_FALSE(examine(written.env, {.data_dir = "/data"}, Finding::Kind::kLogRefused));
  }
  SUBCASE("a lack of memory while the database is read") {
    written.env.plant("/data/member/etcdpp/data.lmdb", "");
    written.env.on_call = [](test::FaultEnv::Call call, const std::string& path) {
      const bool fails = call == test::FaultEnv::Call::kRead && path.ends_with(".lmdb");
      return fails ? std::optional(std::errc::not_enough_memory) : std::nullopt;
    };
    CHECK_FALSE(examine(written.env, {.data_dir = "/data"}, Finding::Kind::kUnclear));
  }
  SUBCASE("a database of etcd") {
    written.env.plant("/data/member/snap/db", "");
    CHECK(written.decision({.data_dir = "/data"}, Finding::Kind::kDatabase).reason == Reason::kForeignFiles);
  }
}

}  // namespace
}  // namespace etcdpp::repair
