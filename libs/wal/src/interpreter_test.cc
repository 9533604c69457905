#include <etcdpp/wal/interpreter.h>

#include <algorithm>
#include <array>
#include <random>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/proto/raft_codec.h>
#include <etcdpp/wal/remains.h>
#include <etcdpp/wal/wal.h>
#include <support/fault_env.h>

namespace etcdpp::wal {

namespace {

/// A follower that knows its true log, and writes what its leaders make it write.
class Follower {
 public:
  Follower(base::Env& env, std::uint64_t seed) : random_(seed), wal_(Wal::create(env, "/wal", {1, 2}).value()) {}

  void step() {
    const std::uint64_t choice = up_to(5);
    if (choice < 2) return append(last() + 1, 1 + up_to(8));
    if (choice == 2) return commit(state.commit + up_to(last() - state.commit));
    if (choice == 3) return take_snapshot(state.commit);
    ++state.term;
    if (choice == 4) return append(state.commit + 1 + up_to(last() - state.commit), 1);
    // The snapshot of a new leader.
    terms.resize(state.commit + 1);
    terms.resize(terms.size() + 1 + up_to(5), state.term);
    take_snapshot(last());
    commit(last());
  }
  raft::Index last() const { return terms.size() - 1; }

  std::vector<raft::Term> terms{0};  // by index
  raft::HardState state{.term = 2};
  raft::Index snapshot = 0;

 private:
  std::uint64_t up_to(std::uint64_t max) { return random_() % (max + 1); }
  void append(raft::Index first, std::size_t count) {
    terms.resize(first);
    terms.resize(first + count, state.term);
    std::vector<raft::Entry> entries;
    for (raft::Index index = first; index <= last(); ++index) entries.push_back({.term = state.term, .index = index});
    REQUIRE(wal_->save(state, entries));
  }
  void commit(raft::Index index) {
    state.commit = index;
    REQUIRE(wal_->append(state, {}));
    REQUIRE(wal_->sync());
  }
  void take_snapshot(raft::Index index) {
    if (index > snapshot) REQUIRE(wal_->save_snapshot({index, terms[index], raft::ConfState{}}));
    snapshot = index;
  }

  std::mt19937_64 random_;
  std::unique_ptr<Wal> wal_;
};

}  // namespace

TEST_CASE("interpreter: each record has the meaning that the records before it give it") {
  using enum Interpreter::Meaning;
  Interpreter log;
  const auto add = [&log](RecordType type, base::BytesView data) {
    return log.add({static_cast<std::int64_t>(type), 0, data}).meaning;
  };
  const auto entry = [&add](raft::Index index, raft::Term term) {
    std::array<char, proto::kMaxEntryHeadSize> head{};
    return add(RecordType::kEntry,
               {head.data(), proto::encode_entry_head({.term = term, .index = index}, head.data())});
  };
  const auto marker = [&add](raft::Index index, raft::Term term) {
    return add(RecordType::kSnapshot, encode_marker({index, term, raft::ConfState{}}));
  };
  CHECK(add(RecordType::kMetadata, encode_metadata({1, 2})) == kOwner);
  CHECK(add(RecordType::kMetadata, encode_metadata({3, 2})) == kOtherOwner);
  CHECK(add(RecordType::kEntry, "\xff") == kMalformed);
  for (raft::Index index = 1; index <= 5; ++index) CHECK(entry(index, 2) == kNextEntry);
  CHECK(entry(4, 3) == kOverwritingEntry);
  CHECK(log.term_at(3) == 2);
  CHECK(log.term_at(5) == 0);
  CHECK(add(RecordType::kState, "\x08\x03\x18\x02") == kHardState);  // term 3, commit index 2
  CHECK(marker(2, 2) == kMarkerOfEntry);
  CHECK(marker(2, 3) == kContradictingMarker);
  CHECK(marker(4, 4) == kReplacingMarker);
  CHECK(log.term_at(3) == 0);
  CHECK(marker(8, 4) == kMarkerWithoutEntry);
  CHECK(log.reached_marker() == 4);
  CHECK(log.newest_marker()->index == 2);
  CHECK(entry(9, 4) == kEntryAfterSnapshot);
  CHECK(entry(11, 4) == kEntryAfterGap);
  CHECK(log.gaps().size() == 3);
}

TEST_CASE("interpreter: a start and a repair find the true log, and no entry that was replaced") {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    test::FaultEnv env;
    Follower follower(env, seed);
    for (int step = 0; step < 20; ++step) follower.step();

    const SnapshotMarker start = newest_snapshot(env, "/wal").value();
    REQUIRE(start.index == follower.snapshot);
    const std::vector<raft::Entry> entries = read_as_open(env, "/wal", start, start.index).value().entries;
    REQUIRE(start.index + entries.size() == follower.last());
    CHECK(std::ranges::all_of(entries, [&](const raft::Entry& it) { return it.term == follower.terms[it.index]; }));

    const Remains remains = read_remains(env, "/wal", start.index).value();
    CHECK(remains.damage.empty());
    CHECK(remains.end == std::pair(follower.terms.back(), follower.last()));
    CHECK(remains.rest == entries);
  }
}

}  // namespace etcdpp::wal
