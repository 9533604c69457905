#include "nemesis.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/base/random.h>
#include <etcdpp/raft/conf_change_codec.h>
#include <etcdpp/raft/invariants.h>
#include <etcdpp/raft/raw_node.h>

#include "disk.h"
#include "raft.h"

namespace etcdpp::raft::nemesis {

namespace {

constexpr NodeId kMaxNodes = 7;
constexpr int kSteps = 4000;

struct Node {
  Config config;
  /// The log as raft reads it.
  MemoryStorage storage;
  Disk disk;
  std::unique_ptr<RawNode> raw;  // null while the node is down
  /// What the application has not done yet: MsgStorageApply, and MsgSnap for a snapshot that it must install.
  std::deque<Message> apply_work;
  /// The application has applied everything up to app_index. After a crash it continues from app_durable.
  Index app_index = 0;
  Index app_durable = 0;
  /// The steps until which the disk and the application of this node do nothing.
  int disk_busy_until = 0;
  int app_busy_until = 0;
  bool apart = false;  ///< The network is cut between the nodes that are apart and the others.
  bool led = false;    ///< When it was last observed.
};

class Nemesis {
 public:
  Nemesis(std::uint64_t seed, Totals& totals, Logs logs)
      : random_(seed), totals_(totals), async_(random_.one_in(2)), early_storage_(random_.one_in(2)) {
    // Most scenarios need three members and many steps. Some need more members.
    const NodeId voters = random_.one_in(2) ? 3 : random_.one_in(3) ? 5 : 1 + random_.below(kMaxNodes);
    node_count_ = std::min(kMaxNodes, voters + random_.below(3));
    nodes_.resize(node_count_ + 1);
    // The probabilities are in thousandths per step. Some runs are calm enough to get far. Others have many elections,
    // crashes, partitions or membership changes. An election takes about a hundred steps, so such a run may have no
    // time for one.
    const auto mood = [this](std::uint64_t calm, std::uint64_t busy, std::uint64_t storm) {
      return random_.one_in(2) ? calm : random_.one_in(3) ? storm : busy;
    };
    campaigns_ = mood(1, 6, 30);
    partitions_ = mood(1, 4, 20);
    crashes_ = mood(1, 5, 20);
    conf_changes_ = mood(1, 5, 20);
    losses_ = mood(5, 30, 60);
    // A message needs about ten steps to arrive.
    slowest_write_ = async_ ? mood(0, 30, 300) : 0;
    slowest_apply_ = async_ ? mood(0, 30, 300) : 0;
    hangs_ = async_ ? mood(0, 5, 20) : 0;
    lost_logs_ = logs == Logs::kLost ? mood(2, 5, 20) : 0;
    for (NodeId id = 1; id <= voters; ++id) {
      bootstrap_.push_back({.id = id});
      conf_states_[1].voters.push_back(id);
    }
    Config config{.election_ticks = 5,
                  .async_storage_writes = async_,
                  .vote_requests_wait_for_disk = true,
                  .max_size_per_message = random_.one_in(2) ? 1u : random_.one_in(2) ? 64u : 4096u,
                  .max_inflight_messages = 1 + random_.below(6),
                  .check_quorum = !random_.one_in(3),
                  .pre_vote = random_.one_in(2)};
    if (logs == Logs::kLost) config.check_quorum = true;
    if (random_.one_in(4)) config.max_inflight_bytes = config.max_size_per_message;
    config.max_committed_size_per_ready = random_.one_in(2) ? 0 : 1;
    config.step_down_on_removal = random_.one_in(2);
    if (random_.one_in(4)) config.max_uncommitted_entries_size = 1 + random_.below(40);
    config.asker_confirms_read = config.silent_on_commit = config.max_inflight_messages % 3 != 0;
    // Reads by lease are left out. They are correct only if all clocks run at the same speed, which is not so here.
    const bool alike = random_.one_in(2);
    for (NodeId id = 1; id <= node_count_; ++id) {
      Node& node = nodes_[id];
      // In practice, the members of a cluster are reconfigured one after the other. (This is not done for check-quorum:
      // a node with neither check-quorum nor pre-vote cannot follow nodes that have it, in etcd as well.)
      if (!alike) {
        config.pre_vote = random_.one_in(2);
        config.disable_proposal_forwarding = random_.one_in(4);
      }
      node.config = config;
      node.config.id = id;
      node.config.seed = random_.next();
      node.config.storage = &node.storage;
      start(node);
    }
  }

  std::string run() {
    for (step_ = 0; step_ < kSteps && broken_.empty(); ++step_) {
      ++totals_.steps;
      disturb();
    }
    storm_ = false;
    if (broken_.empty()) heal();
    totals_.committed += invariants_.committed();
    return broken_;
  }

 private:
  void fail(std::string why) {
    if (broken_.empty()) broken_ = std::move(why);
  }
  void check(const base::Result<>& result, const char* what) {
    if (!result) fail(fmt::format("{}: {}", what, result.error().message()));
  }

  const ConfState& conf_state_at(Index index) const { return std::prev(conf_states_.upper_bound(index))->second; }
  Snapshot snapshot_at(Index index) const {
    base::SharedBytes state(std::size_t{8});
    base::put_le64(state.mutable_data(), invariants_.state_at(index));
    return {std::move(state), {conf_state_at(index), index, invariants_.entry(index).term}};
  }

  void create_snapshot(MemoryStorage& log, Index index) {
    const Snapshot snapshot = snapshot_at(index);
    if (const auto created = log.create_snapshot(index, &snapshot.metadata.conf_state, snapshot.data); !created)
      fail(fmt::format("snapshot {}: {}", index, created.error().message()));
  }

  void start(Node& node) {
    // The application knows its own state, and raft continues from there. What is applied was committed, even if the
    // commit index on disk is older.
    if (const Index applied = node.app_index; applied > node.storage.first_index() - 1) {
      HardState hard_state = node.storage.hard_state();
      hard_state.commit = std::max(hard_state.commit, applied);
      node.storage.set_hard_state(hard_state);
      node.config.applied = applied;
    } else {
      node.config.applied = 0;
    }
    auto raw = RawNode::create(node.config);
    if (!raw) return fail("restart: " + raw.error().message());
    node.raw = std::make_unique<RawNode>(std::move(*raw));
    // This is a first start, or one after a crash before anything of the first was durable.
    if (node.config.id <= bootstrap_.size() && node.storage.last_index() == 0 && !node.config.floor)
      check(node.raw->bootstrap(bootstrap_), "bootstrap");
    invariants_.restarted(node.config.id);
    observe(node);
  }

  void crash(Node& node) {
    ++totals_.crashes;
    // A server erases the stored floor some time after raft has dropped it.
    if (node.config.floor && !node.raw->floor() && random_.one_in(2)) node.config.floor.reset();
    node.raw = nullptr;
    node.apply_work.clear();
    if (random_.one_in(2)) {
      // The process had not handed its last messages to the network. (A MsgSnapStatus belongs to the other side.)
      std::erase_if(network_, [&](const Message& m) { return m.from == node.config.id && m.type != MessageType::kSnapStatus; });
    }
    node.disk_busy_until = node.app_busy_until = 0;
    check(node.disk.crash(random_), "the writes of a crashed node");
    node.storage = node.disk.durable();
    // A snapshot that is on disk is installed before the node starts again.
    const Index snapshot = node.storage.snapshot()->metadata.index;
    node.app_index = node.app_durable = std::max(node.app_durable, snapshot);
    if (node.app_index > snapshot) create_snapshot(node.storage, node.app_index);
  }

  /// The node keeps nothing but its floor. Its messages may still be on their way.
  void lose_log(Node& node) {
    if (node.raw) crash(node);
    ++totals_.lost_logs;
    const Index last = node.storage.last_index();
    const Term term = node.storage.hard_state().term;
    Floor floor = random_.one_in(3) ? Floor::above(term) : Floor{term, *node.storage.term(last), last};
    if (node.config.floor) floor = floor.joined_with(*node.config.floor);
    node.config.floor = floor;
    node.disk = {};
    node.storage = {};
    node.app_index = node.app_durable = 0;
    start(node);
  }

  void observe(Node& node) {
    const bool leads = node.raw && node.raw->soft_state().role == Role::kLeader;
    if (leads && !node.led) ++totals_.elections;
    node.led = leads;
    if (node.raw)
      if (std::string broken = invariants_.observe(*node.raw); !broken.empty()) fail(std::move(broken));
  }

  // ---- one step of a node

  bool handle_ready(Node& node) {
    if (!node.raw || !node.raw->has_ready()) return false;
    Ready ready = node.raw->ready();
    for (const ReadState& read : ready.read_states) {
      const auto asked = reads_.find(std::string(read.context.view()));
      if (asked == reads_.end()) {
        fail("an answer to a read that nobody asked");
      } else if (read.index < asked->second) {
        fail(fmt::format("stale read: {:x} was told index {} for a read asked when {} was committed", node.config.id, read.index, asked->second));
      }
      ++totals_.reads;
    }
    if (async_) {
      for (Message& m : ready.messages) {
        if (m.to == kLocalAppendThread) {
          // A server may do this now or when the write is done.
          if (early_storage_) store(node, m.snapshot, m.entries);
          node.disk.begin({{m.term, m.vote, m.commit}, std::move(m.snapshot), std::move(m.entries), ready.must_sync, std::move(m.responses)});
        } else if (m.to == kLocalApplyThread) {
          node.apply_work.push_back(std::move(m));
        } else {
          network_.push_back(std::move(m));
        }
      }
    } else {
      // A leader's appends, heartbeats and snapshots promise nothing about its disk, so they may be sent before it is
      // written.
      const bool leads = node.raw->soft_state().role == Role::kLeader;
      const bool early = leads && random_.one_in(4);
      if (early) send(ready.messages, true);
      node.disk.begin({ready.hard_state, ready.snapshot, std::move(ready.entries), ready.must_sync});
      if (crashes_at_this_point(node)) return true;
      finish_write(node);
      if (crashes_at_this_point(node)) return true;
      send(ready.messages, false);
      while (run_apply(node)) {
      }
      apply(node, ready.committed_entries);
      if (crashes_at_this_point(node)) return true;
      node.raw->advance();
    }
    observe(node);
    return true;
  }

  bool crashes_at_this_point(Node& node) {
    if (!storm_ || !random_.one_in(200)) return false;
    crash(node);
    return true;
  }
  /// Sends the messages that may be sent early, or all remaining ones.
  void send(std::vector<Message>& messages, bool early) {
    std::erase_if(messages, [&](Message& m) {
      const bool now = !early || m.type == MessageType::kApp || m.type == MessageType::kHeartbeat || m.type == MessageType::kSnap;
      if (now) network_.push_back(std::move(m));
      return now;
    });
  }

  bool run_append(Node& node) {
    if (!node.raw || node.disk.idle() || step_ < node.disk_busy_until) return false;
    answer(node, finish_write(node));
    node.disk_busy_until = step_ + pause(slowest_write_);
    return true;
  }
  bool run_apply(Node& node) {
    if (!node.raw || node.apply_work.empty() || step_ < node.app_busy_until) return false;
    Message m = std::move(node.apply_work.front());
    node.apply_work.pop_front();
    if (m.type == MessageType::kSnap) install(node, *m.snapshot);
    else apply(node, m.entries);
    answer(node, std::move(m.responses));
    node.app_busy_until = step_ + pause(slowest_apply_);
    return true;
  }
  int pause(std::uint64_t longest) { return longest == 0 || !storm_ ? 0 : static_cast<int>(random_.below(longest)); }
  void answer(Node& node, std::vector<Message> responses) {
    for (Message& response : responses) {
      if (response.to != node.config.id) network_.push_back(std::move(response));
      else static_cast<void>(node.raw->step_local(std::move(response)).has_value());
      observe(node);
    }
  }

  void store(Node& node, const std::shared_ptr<const Snapshot>& snapshot, const std::vector<Entry>& entries) {
    if (snapshot) check(node.storage.apply_snapshot(*snapshot), "received snapshot");
    check(node.storage.append(entries), "append");
  }
  /// Returns what may be said now that the write is on disk.
  std::vector<Message> finish_write(Node& node) {
    auto write = node.disk.finish();
    if (!write) return fail("write: " + write.error().message()), std::vector<Message>();
    if (!async_ || !early_storage_) store(node, write->snapshot, write->entries);
    if (write->snapshot) node.apply_work.push_back({.type = MessageType::kSnap, .snapshot = std::move(write->snapshot)});
    return std::move(write->responses);
  }

  void install(Node& node, const Snapshot& snapshot) {
    const Index index = snapshot.metadata.index;
    if (base::get_le64(snapshot.data.data()) != invariants_.state_at(index)) fail(fmt::format("snapshot {} holds another state", index));
    if (index <= node.app_index) fail(fmt::format("{:x} installs snapshot {} after it has applied {}", node.config.id, index, node.app_index));
    node.app_index = node.app_durable = index;
  }

  void apply(Node& node, const std::vector<Entry>& entries) {
    for (const Entry& entry : entries) {
      if (std::string broken = invariants_.applying(entry); !broken.empty()) return fail(std::move(broken));
      if (entry.index != node.app_index + 1) return fail(fmt::format("{:x} applies {} after {}", node.config.id, entry.index, node.app_index));
      if (entry.type != EntryType::kNormal) apply_conf_change(node, entry);
      node.app_index = entry.index;
    }
    if (random_.one_in(4)) node.app_durable = node.app_index;
  }
  void apply_conf_change(Node& node, const Entry& entry) {
    const auto change = decode_conf_change(entry);
    if (!change) return fail("a conf change that cannot be read was committed");
    auto state = node.raw->apply_conf_change(*change, entry.index);
    // The proposer knew another configuration. Every application refuses the change in the same way.
    if (!state && state.error().context == "removed all voters") state = node.raw->apply_conf_change(ConfChange{}, entry.index);
    if (!state) return fail("a conf change that cannot be was committed: " + state.error().message());
    ++totals_.conf_changes;
    observe(node);
    // Raft has a newer configuration if it has received a snapshot that the application does not have yet.
    if (entry.index <= bootstrap_.size() || entry.index <= node.raw->raft().snapshot_index()) return;
    const auto known = conf_states_.try_emplace(entry.index, *state).first;
    if (known->second != *state) fail(fmt::format("{:x} has another configuration than others after entry {}", node.config.id, entry.index));
  }

  void compact(Node& node) {
    if (!node.raw) return;
    // Only entries that are durable in the application, and that raft has applied since its start.
    const Index index = std::min(node.app_index, node.raw->applied());
    if (index <= node.storage.snapshot()->metadata.index || index > node.disk.durable().last_index()) return;
    node.app_durable = std::max(node.app_durable, index);
    // Some entries before the snapshot stay, so that followers that are a little behind need no snapshot.
    const Index first = node.storage.first_index();
    const Index last = index - std::min(index - first, random_.one_in(2) ? 0 : random_.below(20));
    for (MemoryStorage* log : {&node.storage, &node.disk.durable()}) {
      create_snapshot(*log, index);
      if (last >= log->first_index()) check(log->compact(last), "compact");
    }
    ++totals_.snapshots;
  }

  // ---- the network

  bool cut(const Message& m) const { return nodes_[m.from].apart != nodes_[m.to].apart; }

  void deliver(std::size_t at, bool keep) {
    Message m = keep ? network_[at] : std::move(network_[at]);
    if (!keep) remove(at);
    Node& to = nodes_[m.to];
    Node& from = nodes_[m.from];
    if (m.type == MessageType::kSnapStatus) {
      if (!to.raw) return;
      to.raw->report_snapshot(m.from, !m.reject, random_.one_in(4) ? 0 : m.index);
      return observe(to);
    }
    const bool lost = !to.raw || cut(m);
    if (m.type == MessageType::kSnap) report_snapshot(m, !lost && !random_.one_in(8));
    if (!lost) {
      if (m.type == MessageType::kSnap) offer_for_present_leader(m, to);
      static_cast<void>(to.raw->step(std::move(m)).has_value());
      observe(to);
    } else if (from.raw && random_.one_in(8)) {
      from.raw->report_unreachable(to.config.id);
      observe(from);
    }
  }
  void remove(std::size_t at) {
    if (at + 1 != network_.size()) network_[at] = std::move(network_.back());
    network_.pop_back();
  }

  /// The sender of a snapshot learns how the transfer ended, perhaps late. It may believe that one failed which has
  /// arrived.
  void report_snapshot(const Message& m, bool sent) {
    network_.push_back({.type = MessageType::kSnapStatus, .to = m.from, .from = m.to, .index = m.snapshot->metadata.index, .reject = !sent});
  }
  /// Raft has named a snapshot. The transfer begins later, and sends the state that the application has then.
  void begin_transfer(Message& m) {
    const Node& from = nodes_[m.from];
    if (from.raw && from.app_index > m.snapshot->metadata.index)
      m.snapshot = std::make_shared<const Snapshot>(snapshot_at(from.app_index));
  }
  /// The transfer of a snapshot takes long. If there is another leader by now, the snapshot is as good as one of its own.
  void offer_for_present_leader(Message& m, const Node& to) {
    const NodeId lead = to.raw->soft_state().lead;
    if (m.term >= to.raw->term() || lead == kNone || lead == to.config.id || random_.one_in(2)) return;
    m.from = lead;
    m.term = to.raw->term();
  }

  // ---- the choice of the next event

  template <typename Wanted>
  Node& any_that(Node& otherwise, Wanted wanted) {
    const std::uint64_t from = random_.below(node_count_);
    for (NodeId n = 0; n < node_count_; ++n) {
      Node& node = nodes_[1 + (from + n) % node_count_];
      if (node.raw && wanted(node)) return node;
    }
    return otherwise;
  }
  /// The leader may also be one that has been replaced and does not know it yet.
  Node& any_that_leads(Node& otherwise) {
    return any_that(otherwise, [](const Node& node) { return node.raw->soft_state().role == Role::kLeader; });
  }
  /// A leader whose disk does not know its term yet, or another node that has not written everything.
  Node& with_most_to_lose(Node& otherwise) {
    Node& writes = any_that(otherwise, [](const Node& node) { return !node.disk.idle(); });
    return any_that(writes, [](Node& node) {
      return node.raw->soft_state().role == Role::kLeader && node.disk.durable().hard_state().term < node.raw->term();
    });
  }
  Node& any() { return nodes_[1 + random_.below(node_count_)]; }
  Node* leader() {
    Node* found = nullptr;
    for (Node& node : nodes_)
      if (node.raw && node.raw->soft_state().role == Role::kLeader && (!found || node.raw->term() > found->raw->term())) found = &node;
    return found;
  }

  void disturb() {
    Node& node = any();
    Node* lead = leader();
    // Each probability is in thousandths. The rest goes to the network and the disks.
    std::uint64_t dice = random_.below(1000);
    const auto chance = [&](std::uint64_t weight) {
      if (dice < weight) return true;
      dice -= weight;
      return false;
    };
    if (chance(campaigns_)) {
      if (node.raw) node.raw->campaign();
      observe(node);
    } else if (chance(crashes_)) {
      Node& victim = random_.one_in(2) ? node : with_most_to_lose(node);
      if (random_.one_in(2)) propose(victim);
      crash_or_restart(victim);
    } else if (chance(lost_logs_)) {
      // Many floors at once, or one in a cluster that has not begun, stop all elections.
      if ((lead && !any_under_a_floor()) || random_.one_in(30)) lose_log(node);
    } else if (chance(30)) {
      if (!node.raw) start(node);
    } else if (chance(conf_changes_)) {
      propose_conf_change(lead && !random_.one_in(4) ? *lead : node);
    } else if (chance(losses_)) {
      if (!network_.empty()) drop(random_.below(network_.size()));
    } else if (chance(partitions_)) {
      const bool whole = random_.one_in(3);
      for (Node& each : nodes_) each.apart = !whole && random_.one_in(2);
    } else if (chance(5)) {
      if (node.raw) node.raw->transfer_leader(1 + random_.below(node_count_)), ++totals_.transfers;
      observe(node);
    } else if (chance(30)) {
      read(random_.one_in(2) ? node : any_that_leads(node));
    } else if (chance(20)) {
      if (!network_.empty()) hold_back(random_.below(network_.size()));
    } else if (chance(5)) {
      release_all();
    } else if (chance(6)) {
      compact(node);
    } else if (chance(4)) {
      if (node.raw) node.raw->forget_leader();
      observe(node);
    } else if (chance(60)) {
      propose(random_.one_in(4) || !lead ? node : *lead);
    } else if (chance(80)) {
      if (node.raw) node.raw->tick();
      observe(node);
    } else if (chance(300)) {
      if (network_.empty()) return;
      const std::size_t at = random_.one_in(2) ? random_.below(network_.size()) : 0;
      if (network_[at].type == MessageType::kSnap && random_.one_in(2)) begin_transfer(network_[at]);
      else deliver(at, random_.one_in(20));
    } else if (chance(hangs_)) {
      const int until = step_ + static_cast<int>(random_.below(random_.one_in(2) ? 300 : 1500));
      if (random_.one_in(3)) {
        node.app_busy_until = until;
      } else {
        node.disk_busy_until = until;
        // A term that begins now is not on disk for a long time.
        if (node.raw && random_.one_in(2)) node.raw->campaign();
      }
    } else if (chance(160)) {
      handle_ready(node);
    } else if (chance(60)) {
      for (NodeId id = 1; id <= node_count_; ++id) {
        if (!random_.one_in(4)) handle_ready(nodes_[id]);
        run_append(nodes_[id]);
      }
    } else if (chance(120)) {
      if (async_) run_append(node);
      else handle_ready(node);
    } else {
      if (async_) run_apply(node);
      else handle_ready(node);
    }
  }

  /// Holds a message back, so that it arrives when everything has changed.
  void hold_back(std::size_t at) {
    held_back_.push_back(std::move(network_[at]));
    remove(at);
  }
  void release_all() {
    for (Message& m : std::exchange(held_back_, {})) network_.push_back(std::move(m));
  }
  void drop(std::size_t at) {
    if (network_[at].type == MessageType::kSnapStatus) return;  // it is a call within the sender
    if (network_[at].type == MessageType::kSnap) report_snapshot(network_[at], false);
    remove(at);
  }
  void crash_or_restart(Node& node) {
    if (!node.raw) return start(node);
    crash(node);
    // Some are restarted before anybody has noticed.
    if (random_.one_in(2)) return;
    start(node);
    if (node.raw && random_.one_in(2)) node.raw->campaign();
    observe(node);
  }
  void propose(Node& node) {
    if (!node.raw) return;
    std::vector<base::SharedBytes> payloads;
    for (std::uint64_t n = 1 + random_.below(3); n > 0; --n) payloads.emplace_back(fmt::format("p{}", ++proposed_));
    static_cast<void>(node.raw->propose(payloads).has_value());
    observe(node);
  }
  void propose_conf_change(Node& node) {
    if (!node.raw) return;
    const auto change = [&] { return ConfChangeSingle{static_cast<ConfChangeType>(random_.one_in(3) ? 0 : random_.below(4)), 1 + random_.below(node_count_)}; };
    // The application must refuse a committed change that would leave no voter.
    const auto sane = [&](const ConfChangeV2& it) { return ConfChanger(node.raw->raft().tracker(), node.raw->status().last_index).change(it).has_value(); };
    if (random_.one_in(2)) {
      const ConfChangeSingle single = change();
      const ConfChange v1{.type = single.type, .node_id = single.node_id};
      if (sane(ConfChangeV2(v1))) static_cast<void>(node.raw->propose_conf_change(v1).has_value());
    } else {
      ConfChangeV2 v2(static_cast<ConfChangeTransition>(random_.below(3)));
      if (node.raw->raft().tracker().membership.voters.joint()) {
        v2.transition = ConfChangeTransition::kAuto;
      } else if (random_.one_in(2)) {
        for (std::uint64_t n = 1 + random_.below(3); n > 0; --n) v2.changes.push_back(change());
      } else {
        // This is a completely different membership, so that the two halves have little in common.
        for (NodeId id = 1; id <= node_count_; ++id)
          v2.changes.push_back({random_.one_in(2) ? ConfChangeType::kAddNode : random_.one_in(3) ? ConfChangeType::kAddLearnerNode : ConfChangeType::kRemoveNode, id});
      }
      if (sane(v2)) static_cast<void>(node.raw->propose_conf_change(v2).has_value());
    }
    observe(node);
  }
  void read(Node& node) {
    if (!node.raw) return;
    const std::string context = fmt::format("r{}", reads_.size());
    reads_[context] = invariants_.committed();
    node.raw->read_index(base::SharedBytes(context));
    observe(node);
  }

  /// All nodes are up and connected. A new entry must be committed, and all members must get it.
  void heal() {
    release_all();
    for (Node& node : nodes_) {
      node.apart = false;
      node.disk_busy_until = node.app_busy_until = 0;
    }
    for (NodeId id = 1; id <= node_count_; ++id)
      if (!nodes_[id].raw) start(nodes_[id]);
    Index wanted = 0;
    int restless = 0;
    for (int round = 0; round < 2000 && broken_.empty(); ++round) {
      if (round == 1000) stop_removed();
      for (NodeId id = 1; id <= node_count_; ++id) {
        if (!nodes_[id].raw) continue;
        nodes_[id].raw->tick();
        observe(nodes_[id]);
      }
      // Two nodes may take each other for the leader, and forward a proposal to each other until one of them starts an
      // election.
      restless = settle() ? 0 : restless + 1;
      if (restless > 40) return fail("liveness: messages without end");
      if (!broken_.empty()) return;
      Node* lead = leader();
      if (!lead) continue;
      // A leader that was removed refuses proposals, but may lead for ever. Its server stops it.
      if (!lead->raw->raft().tracker().progress.find(lead->config.id)) {
        crash(*lead);
        continue;
      }
      // It may have been removed, stopped and added again.
      for (const auto& [id, progress] : lead->raw->raft().tracker().progress)
        if (!nodes_[id].raw) start(nodes_[id]);
      if (round % 20 == 0) compact(*lead);
      if (wanted == 0) {
        const Index before = invariants_.committed();
        propose(*lead);
        settle();
        if (invariants_.committed() > before) wanted = invariants_.committed();
        continue;
      }
      bool all = true;
      for (const auto& [id, progress] : lead->raw->raft().tracker().progress) all &= nodes_[id].app_index >= wanted;
      if (all) return;
    }
    if (!broken_.empty() || nobody_can_lead() || leader_is_ignored() || floors_prevent_an_election()) return;
    std::string picture;
    for (NodeId id = 1; id <= node_count_; ++id) {
      if (!nodes_[id].raw) continue;
      const Status status = nodes_[id].raw->status();
      picture += fmt::format("\n  {}: {} term {} lead {} committed {} applied {} app {} {}", id, to_string(status.soft_state.role), status.hard_state.term,
                             status.soft_state.lead, status.committed, status.applied, nodes_[id].app_index, nodes_[id].raw->raft().tracker().membership.describe());
      for (const ProgressStatus& progress : status.progress) picture += fmt::format("\n      {}: {}", progress.id, progress.describe());
    }
    fail(fmt::format("liveness: healed, and index {} is still not applied by all members{}", wanted, picture));
  }
  /// Stops nodes that were removed. If a node does not know about its removal, it may start elections for ever. It
  /// thereby raises the terms of others above that of the node that could win, which learns about this only with
  /// pre-vote. When no other node counts it as a member, its operator stops it.
  void stop_removed() {
    for (Node& node : nodes_) {
      if (!node.raw) continue;
      const bool counted = std::ranges::any_of(nodes_, [&](const Node& other) {
        return other.raw && &other != &node && other.raw->raft().tracker().progress.find(node.config.id);
      });
      if (!counted) crash(node);
    }
  }
  /// Of the nodes that may become the leader, the one that has applied most. Null if there is none.
  Node* most_advanced_voter() {
    Node* best = nullptr;
    for (Node& node : nodes_)
      if (node.raw && node.raw->raft().tracker().membership.voters.contains(node.config.id) && (!best || node.app_index > best->app_index)) best = &node;
    return best;
  }
  /// Whether no node can become the leader. A node that was removed or demoted while it was the leader may have entries
  /// that no other node has. It votes for no shorter log, and cannot start an election itself. If its vote is needed by
  /// nodes that do not know about the change yet, etcd's membership changes get stuck here too. (In chapter 4.2.2 of
  /// the thesis, it would step down first.)
  bool nobody_can_lead() {
    if (leader()) return false;
    const Node* longest = nullptr;
    EntryId last;
    for (const Node& node : nodes_) {
      if (!node.raw) continue;
      const EntryId id = node.raw->raft().log().last_entry_id();
      if (!longest || id.term > last.term || (id.term == last.term && id.index > last.index)) longest = &node, last = id;
    }
    return longest && !longest->raw->raft().tracker().membership.voters.contains(longest->config.id);
  }
  /// Whether there is no leader, and a node is under a floor. The others may need it for a majority.
  bool floors_prevent_an_election() { return !leader() && any_under_a_floor(); }
  bool any_under_a_floor() const {
    return std::ranges::any_of(nodes_, [](const Node& node) { return (node.raw ? node.raw->floor() : node.config.floor).has_value(); });
  }
  /// Whether a member has a later term than the leader, or than the one that could lead, and does not tell. Removed nodes that
  /// did not know about their removal have raised it. Only with check_quorum or pre_vote, a node answers messages of earlier
  /// terms, and the leader steps down. etcd's servers always have check_quorum.
  bool leader_is_ignored() {
    Node* const lead = leader() ? leader() : most_advanced_voter();
    if (!lead) return false;
    return std::ranges::any_of(lead->raw->raft().tracker().progress, [&](const auto& member) {
      const Node& node = nodes_[member.first];
      return node.raw && !node.config.check_quorum && !node.config.pre_vote && node.raw->term() > lead->raw->term();
    });
  }
  /// Returns false if there is still something to do after a long time.
  bool settle() {
    for (int turn = 0; turn < 200 && broken_.empty(); ++turn) {
      bool busy = false;
      for (NodeId id = 1; id <= node_count_; ++id) {
        busy |= handle_ready(nodes_[id]);
        busy |= run_append(nodes_[id]);
        busy |= run_apply(nodes_[id]);
      }
      for (std::size_t n = network_.size(); n > 0 && broken_.empty(); --n) deliver(0, false), busy = true;
      if (!busy) return true;
    }
    return false;
  }

  base::Random random_;
  Totals& totals_;
  const bool async_;
  const bool early_storage_;
  int step_ = 0;
  NodeId node_count_ = 0;
  std::uint64_t campaigns_ = 0;
  std::uint64_t partitions_ = 0;
  std::uint64_t crashes_ = 0;
  std::uint64_t lost_logs_ = 0;
  std::uint64_t conf_changes_ = 0;
  std::uint64_t losses_ = 0;
  /// In steps. Only asynchronous storage can be slow: in the other mode, the whole node would stand still.
  std::uint64_t slowest_write_ = 0;
  std::uint64_t slowest_apply_ = 0;
  std::uint64_t hangs_ = 0;
  bool storm_ = true;  ///< True until everything is healed at the end.
  std::vector<Peer> bootstrap_;
  std::vector<Node> nodes_;  // indexed by id; 0 is unused
  std::vector<Message> network_;
  std::vector<Message> held_back_;
  /// The configuration after each conf change. All members must agree on it.
  std::map<Index, ConfState> conf_states_;
  std::map<std::string, Index> reads_;
  ClusterInvariants invariants_;
  std::uint64_t proposed_ = 0;
  std::string broken_;
};

}  // namespace

std::string run(std::uint64_t seed, Totals& totals, Logs logs) { return Nemesis(seed, totals, logs).run(); }

}  // namespace etcdpp::raft::nemesis
