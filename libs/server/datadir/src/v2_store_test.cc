#include "v2_store.h"

#include <doctest/doctest.h>

#include <etcdpp/base/temporary.h>
#include <etcdpp/wal/snapshot_file.h>

namespace etcdpp::server {
namespace {

raft::Entry v2_entry(const std::string& method, const std::string& path) {
  raft::Entry entry;
  entry.data = base::SharedBytes("\x08\x01\x12" + std::string(1, static_cast<char>(method.size())) + method + "\x1a" +
                                 std::string(1, static_cast<char>(path.size())) + path);
  return entry;
}

TEST_CASE("v2 store: keys are found in the log and in the newest snapshot file") {
  base::Env& env = base::posix_env();
  const auto directory = base::TemporaryDirectory::create(env, "/tmp/etcdpp-v2-store", ".d");
  REQUIRE(directory);
  const std::string& path = directory->path();
  CHECK(has_v2_keys(env, path, {v2_entry("PUT", "/1/key")}));
  CHECK_FALSE(has_v2_keys(env, path, {v2_entry("PUT", "/0/version"), v2_entry("QGET", "/1/key")}));

  const auto write = [&](std::uint64_t index, const std::string& document) {
    raft::Snapshot snapshot;
    snapshot.metadata.index = index;
    snapshot.metadata.term = 1;
    snapshot.data = base::SharedBytes(document);
    REQUIRE(wal::write_snapshot_file(env, path, snapshot));
  };
  write(1, R"({"Root":{"Path":"/","Children":{"1":{"Path":"/1","Children":{"key":{"Path":"/1/key"}}}}}})");
  CHECK(has_v2_keys(env, path, {}));
  write(2, wal::encode_store_document({}, {}, "3.5.0"));
  CHECK_FALSE(has_v2_keys(env, path, {}));
}

TEST_CASE("v2 store: a removal or a promotion that the database lacks is found") {
  exchange::EtcdFacts facts;
  facts.consistent_index = 10;
  facts.members = {"a", "b"};
  facts.learners = {"b"};
  const auto marker_with = [](const std::vector<raft::NodeId>& voters, const std::vector<raft::NodeId>& learners) {
    raft::ConfState members;
    members.voters = voters;
    members.learners = learners;
    return wal::SnapshotMarker{5, 1, members};
  };
  CHECK(stale_members(facts, marker_with({10}, {11}), {}).empty());
  CHECK(stale_members(facts, {}, {}).empty());
  CHECK(stale_members(facts, marker_with({10, 11}, {}), {}) ==
        "it lists the members a, b (learner), but the log has a, b");

  raft::Entry change;
  change.type = raft::EntryType::kConfChange;
  change.index = 11;
  CHECK_FALSE(stale_members(facts, marker_with({10}, {}), {change}).empty());
  change.index = 10;
  CHECK(stale_members(facts, marker_with({10}, {}), {change}).empty());
}

}  // namespace
}  // namespace etcdpp::server
