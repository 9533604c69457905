#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <variant>
#include <vector>

#include <etcdpp/base/guarded.h>
#include <etcdpp/base/mailbox.h>
#include <etcdpp/raft/types.h>
#include <etcdpp/state/apply/applier.h>
#include <etcdpp/state/apply/apply_state.h>
#include <etcdpp/state/apply/apply_waits.h>
#include <etcdpp/state/cluster_facts.h>
#include <etcdpp/state/entry/entry_decoder.h>
#include <etcdpp/state/failure.h>
#include <etcdpp/state/state_sums.h>
#include <etcdpp/state/waiters.h>

namespace etcdpp::server {

/// What the apply loop tells the raft loop. These are messages: raft handles them in this order, and apply does not wait.
class RaftPort {
 public:
  virtual ~RaftPort() = default;
  /// A committed conf change has been applied. Node id 0 means that it was refused. This comes before the acknowledgement
  /// that covers its entry.
  virtual void conf_change_applied(raft::ConfChange change, std::uint64_t entry_index) = 0;
  /// Delivers the responses of a MsgStorageApply.
  virtual void apply_done(std::vector<raft::Message> responses) = 0;
  /// Answers when raft has handled everything that came before. Otherwise the client's next change of the membership could
  /// come while raft still waits for this one, and would be dropped.
  virtual void answer_later(Waiter waiter, base::Result<ResponseMessage> result) = 0;
};

/// What the apply loop tells its owner. The calls come from within a step, and must not wait.
class ApplyListener {
 public:
  virtual ~ApplyListener() = default;
  /// A View was published, so the event log has new events. No answer has been sent yet.
  virtual void on_published() {}
  /// Follows that: reads that have waited for this index add their answers.
  virtual void on_applied(std::uint64_t /*index*/, AnswerBatch& /*answers*/) {}
  /// Makes the state from a snapshot the present one, and returns the old one. Its View is not published yet.
  virtual std::shared_ptr<AppliedState> replace_state(std::shared_ptr<AppliedState> /*next*/) { return nullptr; }
  /// Its View is published, and the events up to `revision` are not in the event log. Destroying `old` may take long.
  virtual void on_replaced(std::int64_t /*revision*/, std::shared_ptr<AppliedState> /*old*/) {}
  /// The first entry of this leader's term has been applied.
  virtual void on_leader_entry(std::uint64_t /*term*/) {}
  /// A lease and its keys have been removed.
  virtual void on_lease_revoked(lease::LeaseId /*id*/) {}
  /// Other facts about the members are published. This is also called at the start.
  virtual void on_membership(const Membership& /*membership*/) {}
  /// An entry has removed this member from the cluster.
  virtual void on_removed() {}
  /// A request exceeds the quota, and there is no alarm yet. `then` must run when the alarm is raised.
  virtual void raise_no_space(std::move_only_function<void()> /*then*/) {}
  /// The commit loop has work, because a buffer was frozen or deletions are due.
  virtual void on_commit_due() {}
};

/// Applies committed entries in their order, each exactly once (hop 10 of a Put). The consistent index tells which
/// entries are new. The loop owns everything that an entry may change: the write side of mvcc, the lessor, the
/// membership, the alarms and the users.
///
/// The changes of one step become visible together, in this order: rows, index root, View, events, answers. Whoever needs
/// the applied state itself, and not a View, sends a task, which runs between the batches of entries.
///
/// An entry that touches many rows takes up to seconds. A thread that others wait for leaves it to a thread of its own
/// (Entries::kShort).
///
/// Threads: commit() from the raft loop, post() and facts() from any thread, step() from one thread at a time. Limit:
/// raft hands out a limited size of committed entries until they are acknowledged. While two frozen buffers wait for
/// their commit, nothing more is applied.
class ApplyLoop {
 public:
  using Task = std::move_only_function<void(ApplyLoop&)>;
  struct Ports {
    RaftPort& raft;
    Waiters& waiters;
    Failure& failure;
    MemberState& member;
    ApplyListener& listener;
    /// Wakes the thread that steps this loop.
    std::function<void()> wake = [] {};
    /// The directory that the message names if an entry cannot be applied.
    std::string wal_directory{};
    /// The value of --force-skip-entry: the entry to skip if it cannot be applied. 0 means none.
    std::uint64_t skipped_entry = 0;
  };

  ApplyLoop(ApplyState state, std::string storage_version, Ports ports);

  /// Takes a MsgStorageApply.
  void commit(raft::Message message) { mailbox_.push_always(Work(std::move(message))); }
  void post(Task task) { mailbox_.push_always(Work(std::move(task))); }
  /// Asks for a step, because a commit has ended or a reader has left. Threads: any.
  void wake() {
    woken_ = true;
    ports_.wake();
  }

  /// A snapshot from another member is durable. `next` replaces the state, and the entries that it contains and that wait
  /// here are left out. Threads: the log loop, before raft hears that the snapshot is durable.
  void install(std::shared_ptr<AppliedState> next);

  enum class Entries { kAll, kShort };
  /// Applies the entries that have arrived, and publishes the result. Returns false if there was nothing to do, or no
  /// room for it. With kShort, it stops before an entry that touches many rows.
  bool step(Entries entries = Entries::kAll);
  /// Whether the next entry touches many rows, and waits for step(kAll). Threads: any.
  bool long_entry_waits() const { return long_entry_waits_.load(std::memory_order_acquire); }
  /// Whether such an entry is being applied now. Threads: any.
  bool long_entry_runs() const { return long_entry_runs_.load(std::memory_order_relaxed); }
  /// Whether entries wait until the database has room for their changes. Threads: any.
  bool waits_for_commit() const { return waits_for_commit_.load(std::memory_order_relaxed); }
  /// Whether nothing has arrived since the last step. Threads: any.
  bool idle() const { return !woken_ && mailbox_.empty(); }

  /// Call this at each tick. It gives the loop work if a commit or the end of a wait is due. Threads: any.
  void tick(base::Instant now);
  /// The last entry that the commit loop has been asked to commit. Threads: any.
  std::uint64_t frozen_index() const { return frozen_index_.load(std::memory_order_relaxed); }

  const StateSums& state_sums() const { return state_sums_; }
  /// The copy for services. It is never null.
  std::shared_ptr<const ClusterFacts> facts() const;

  /// The following functions are for tasks.
  ApplyState& state() { return *state_; }
  AnswerBatch& answers() { return answers_; }
  std::uint64_t applied_index() const { return applied_index_; }
  std::uint64_t applied_term() const { return applied_term_; }
  const std::string& storage_version() const { return storage_version_; }
  void set_storage_version(std::string version);
  /// Something that Views refer to has changed. A new View is published at the end of this step.
  void publish_due() { publish_due_ = true; }
  /// `then` runs when the entry at `index` has been applied. If that does not happen before `deadline`, it gets
  /// kTimeoutWaitingForApply.
  void when_applied(std::uint64_t index, base::Instant deadline, ApplyWaits::Then then) { waits_.add(applied_index_, index, deadline, std::move(then)); }

 private:
  using StatePointer = std::shared_ptr<AppliedState>;
  using Work = std::variant<raft::Message, Task, StatePointer>;

  void replace_state(StatePointer next);
  /// Whether a snapshot that waits to be installed contains all of these entries.
  bool is_replaced(const raft::Message& message) const;

  /// Returns false if an entry was left for later.
  bool apply_message(raft::Message& message);
  void apply_entry(const raft::Entry& entry);
  void apply_normal(const raft::Entry& entry);
  void apply_request(const raft::Entry& entry, const etcdserverpb::InternalRaftRequest& request);
  void apply_conf_change(const raft::Entry& entry);
  /// Called for an entry that cannot be decoded. Returns true if the operator has asked to skip it. Otherwise, the
  /// member stops.
  bool leaves_out(const raft::Entry& entry, const base::Error& why);
  void follow_cluster_version(const std::string& version);
  void answer(std::uint64_t id, Applied applied);
  /// A buffer has been frozen, so the commit loop has work.
  void note_frozen();
  void publish();
  void publish_users();
  void publish_facts();

  /// A snapshot replaces it in place, so references to it remain valid.
  std::optional<ApplyState> state_;
  Ports ports_;
  Applier applier_;
  base::Mailbox<Work> mailbox_{std::numeric_limits<std::size_t>::max()};
  std::atomic<bool> woken_{true};

  // Only step() uses this.
  std::vector<Work> taken_;
  std::deque<Work> queue_;
  std::vector<raft::Message> acknowledgements_;
  /// Answers to changes of the membership. They follow the acknowledgement of their entry.
  std::vector<std::pair<Waiter, base::Result<ResponseMessage>>> membership_answers_;
  AnswerBatch answers_;
  EntryDecoder decoder_;
  StateSums state_sums_;
  std::uint64_t applied_index_;
  std::uint64_t applied_term_;
  std::uint64_t published_index_;
  std::uint64_t seen_committed_index_ = 0;
  std::string storage_version_;
  Entries entries_ = Entries::kAll;  // the argument of the present step
  std::atomic<bool> long_entry_waits_{false};
  std::atomic<bool> long_entry_runs_{false};
  std::atomic<bool> waits_for_commit_{false};
  std::atomic<std::uint64_t> installing_index_{0};  // of the last snapshot in the queue
  std::atomic<std::uint64_t> frozen_index_{0};
  std::atomic<base::Instant> step_due_{};  // tick() does nothing before this time
  base::Duration unfrozen_work_{};         // how long the entries in the active buffer took
  bool facts_changed_ = false;
  bool publish_due_ = false;
  bool raising_no_space_ = false;
  ApplyWaits waits_;

  mutable std::mutex facts_mutex_;
  std::shared_ptr<const ClusterFacts> facts_ ETCDPP_GUARDED_BY(facts_mutex_);
};

}  // namespace etcdpp::server
