// Transfers of snapshots that are newer than the one that raft has named.
#include <doctest/doctest.h>

#include "test_cluster.h"

namespace etcdpp::raft {
namespace {

using test::Cluster;
using test::Member;
using Applied = std::vector<std::string>;

/// Member 3 was away, and members 1 and 2 have deleted the entries that it needs. Raft has named a snapshot. Until the
/// transfer began, more was applied; `message` contains that later state.
struct Transfer {
  Cluster cluster{true};
  Message message;
  Index named = 0;
  Index sent = 0;
  int further_snapshots = 0;

  explicit Transfer(CompactedEntries* compacted = nullptr) {
    cluster.configure = [=](Config& config) { config.compacted_entries = compacted; };
    std::vector<Peer> peers{{.id = 1}, {.id = 2}, {.id = 3}};
    for (const Peer& peer : peers) cluster.add(peer.id, peers);
    cluster.settle();
    cluster[1].node->campaign();
    cluster.settle();
    cluster.drop = [](const Message& m) { return m.to == 3 || m.from == 3; };
    propose("a");
    compact();
    cluster.drop = [&](const Message& m) {
      if (m.type != MessageType::kSnap) return false;
      message = m;
      return true;
    };
    for (int i = 0; i < 5 && !message.snapshot; ++i) cluster.tick();
    REQUIRE(message.snapshot);
    named = message.snapshot->metadata.index;
    propose("b");
    sent = cluster[1].applied_index;
    REQUIRE(sent == named + 1);
    const Term term = cluster[1].storage->term(sent).value();
    message.snapshot = std::make_shared<const Snapshot>(Snapshot{base::SharedBytes("ab"), {cluster[1].conf_state, sent, term}});
    cluster.drop = [&](const Message& m) {
      further_snapshots += m.type == MessageType::kSnap;
      return m.type == MessageType::kSnap;
    };
  }
  void propose(std::string_view data) {
    cluster[cluster.leader()].node->propose(base::SharedBytes(data)).value();
    cluster.settle();
  }
  /// Members 1 and 2 make a snapshot and delete all entries before it.
  void compact() {
    for (const NodeId id : {1, 2}) {
      cluster.settle();
      cluster.tick();
      Member& member = cluster[id];
      REQUIRE(member.storage->create_snapshot(member.applied_index, &member.conf_state, base::SharedBytes("a")));
      REQUIRE(member.storage->compact(member.applied_index));
    }
  }
  void arrive() {
    REQUIRE(cluster[3].node->step(message));
    cluster.settle();
  }
  /// Whether member 3 has got the snapshot, and the entries behind it as entries.
  void check_caught_up() {
    propose("c");
    cluster.tick(2);
    CHECK(cluster[3].applied == Applied{"ab", "c"});
    CHECK(further_snapshots == 0);
  }
};

TEST_CASE("snapshot: the follower acknowledges a newer snapshot than the leader has named") {
  Transfer transfer;
  transfer.arrive();
  const auto progress = [&] { return transfer.cluster[1].node->status().progress[2]; };
  CHECK(progress().state == ProgressState::kReplicate);
  CHECK(progress().match == transfer.sent);
  // A report of either kind comes too late to matter.
  transfer.cluster[1].node->report_snapshot(3, false);
  transfer.cluster[1].node->report_snapshot(3, true, transfer.sent);
  CHECK(progress().state == ProgressState::kReplicate);
  transfer.check_caught_up();
}

TEST_CASE("snapshot: the leader continues behind the snapshot that was sent, even if it has deleted the entries before") {
  for (const bool with_index : {true, false}) {
    CAPTURE(with_index);
    Transfer transfer;
    transfer.compact();
    transfer.cluster[3].disk_hangs = true;  // the acknowledgement takes a while
    transfer.arrive();
    transfer.cluster[1].node->report_snapshot(3, true, with_index ? transfer.sent : 0);
    transfer.cluster.tick(2);
    // Without the index, the leader looks for the entry behind the one that it has named.
    CHECK((transfer.further_snapshots == 0) == with_index);
    transfer.further_snapshots = 0;
    transfer.cluster[3].disk_hangs = false;
    transfer.cluster.settle();
    transfer.check_caught_up();
  }
}

TEST_CASE("snapshot: compacted entries that the owner still has spare a second snapshot") {
  struct Kept final : CompactedEntries {
    std::optional<Term> read(NodeId, Index previous, std::uint64_t, std::vector<Entry>& out) override {
      if (entries.empty() || entries.front().index != previous + 1) return std::nullopt;
      if (fetched) out = entries;
      return entries.front().term;
    }
    std::vector<Entry> entries;
    bool fetched = false;
  } kept;
  Transfer transfer(&kept);
  transfer.propose("late");
  REQUIRE(transfer.cluster[1].storage->entries(transfer.sent + 1, transfer.sent + 2, kNoLimit, kept.entries));
  transfer.compact();
  transfer.arrive();
  transfer.cluster[1].node->report_snapshot(3, true, transfer.sent);
  transfer.cluster.tick(2);
  CHECK(transfer.cluster[3].applied == Applied{"ab"});
  kept.fetched = true;
  transfer.cluster.tick(2);
  CHECK(transfer.cluster[3].applied == Applied{"ab", "late"});
  CHECK(transfer.further_snapshots == 0);
}

TEST_CASE("snapshot: a transfer that is reported as failed has arrived") {
  Transfer transfer;
  transfer.cluster[1].node->report_snapshot(3, false);
  transfer.arrive();
  transfer.check_caught_up();
}

TEST_CASE("snapshot: a transfer that failed is followed by another") {
  Transfer transfer;
  transfer.cluster[1].node->report_snapshot(3, false, transfer.sent);
  transfer.cluster.tick();
  CHECK(transfer.further_snapshots == 1);
}

TEST_CASE("snapshot: a duplicate changes nothing") {
  Transfer transfer;
  transfer.arrive();
  transfer.arrive();
  transfer.check_caught_up();
  transfer.arrive();
  CHECK(transfer.cluster[3].applied == Applied{"ab", "c"});
  transfer.propose("d");
  CHECK(transfer.cluster[3].applied == Applied{"ab", "c", "d"});
}

TEST_CASE("snapshot: the leader changes during the transfer") {
  Transfer transfer;
  Cluster& cluster = transfer.cluster;
  cluster[1].node->transfer_leader(2);
  cluster.settle();
  REQUIRE(cluster.leader() == 2);
  cluster.tick();
  transfer.further_snapshots = 0;  // the new leader has asked for a transfer, too
  // In the name of the old leader, the snapshot is ignored.
  transfer.arrive();
  CHECK(cluster[3].applied == Applied{});
  // It is committed state, so it may be offered in the name of the present leader.
  transfer.message.from = 2;
  transfer.message.term = cluster[2].node->term();
  transfer.arrive();
  cluster[1].node->report_snapshot(3, true, transfer.sent);
  transfer.check_caught_up();
}

}  // namespace
}  // namespace etcdpp::raft
