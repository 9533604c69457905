#include "lone_survivor.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include <etcdpp/raft/conf_change_codec.h>
#include <support/fault_env.h>

namespace etcdpp::server {

namespace {

constexpr std::uint64_t kSurvivor = 1;

raft::Entry survivor_write(raft::Index index, raft::Term term = 2) {
  return {raft::EntryType::kNormal, term, index, base::SharedBytes("write " + std::to_string(index))};
}

raft::Entry survivor_removal(raft::Index index, raft::NodeId member) {
  const raft::ConfChange change{.id = 7, .type = raft::ConfChangeType::kRemoveNode, .node_id = member};
  return {raft::EntryType::kConfChange, 2, index, raft::encode_conf_change(change)};
}

/// Forces the first of so many members, whose log has these entries and knows only of the first that it is committed.
/// Returns what the next start reads.
wal::ReadResult forced_log(std::uint64_t members, const std::vector<raft::Entry>& entries) {
  test::FaultEnv env;
  Membership membership;
  for (std::uint64_t id = 1; id <= members; ++id) {
    MemberRecord record;
    record.id = id;
    membership.load_member(record);
  }
  const auto log = wal::Wal::create(env, "/m1/wal", {kSurvivor, 9});
  REQUIRE(log);
  wal::ReadResult read;
  read.hard_state = {.term = 2, .vote = 1, .commit = 1};
  read.entries = entries;
  REQUIRE((*log)->save(read.hard_state, entries));
  REQUIRE(remove_other_members(membership, 1, kSurvivor, **log, read, base::null_logger(), "/m1"));
  REQUIRE((*log)->close());
  const auto opened = wal::Wal::open(env, "/m1/wal", {});
  REQUIRE(opened);
  CHECK(opened->read.entries == read.entries);
  CHECK(opened->read.hard_state == read.hard_state);
  return opened->read;
}

}  // namespace

TEST_CASE("lone survivor: entries behind the commit index are kept, and the removals follow them") {
  const std::vector entries{survivor_write(1), survivor_write(2), survivor_write(3)};
  const wal::ReadResult alone = forced_log(1, entries);
  CHECK(alone.entries == entries);
  CHECK(alone.hard_state.commit == 3);
  const wal::ReadResult of_three = forced_log(3, entries);
  REQUIRE(of_three.entries.size() == 5);
  CHECK(of_three.entries[2] == entries[2]);
  CHECK(of_three.hard_state.commit == 5);
}

TEST_CASE("lone survivor: an uncommitted removal of the last other member is committed") {
  const wal::ReadResult read = forced_log(2, {survivor_write(1), survivor_removal(2, 2)});
  CHECK(read.entries.size() == 2);
  CHECK(read.hard_state.commit == 2);
}

TEST_CASE("lone survivor: its own uncommitted removal does not count") {
  const wal::ReadResult read = forced_log(2, {survivor_write(1), survivor_write(2), survivor_removal(3, kSurvivor)});
  REQUIRE(read.entries.size() == 3);
  CHECK(read.entries[1] == survivor_write(2));
  CHECK(raft::decode_conf_change(read.entries[2].data.view())->node_id == 2);
}

TEST_CASE("lone survivor: the removals have no lower term than the last entry") {
  const wal::ReadResult read = forced_log(2, {survivor_write(1), survivor_write(2, 5)});
  CHECK(read.entries.back().term == 5);
  CHECK(read.hard_state.term == 5);
}

}  // namespace etcdpp::server
