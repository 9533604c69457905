#include "core.h"

#include <utility>

namespace etcdpp::server {

namespace {

/// If an fdatasync takes less than this, sockets may wait for it, because waking another thread would cost more.
constexpr base::Duration kQuickSync = std::chrono::microseconds(300);
/// How often a thread runs the loops before it looks at its sockets again.
constexpr int kRoundsPerTurn = 16;
/// An I/O thread applies a larger batch of its clients' entries, so that the next sync need not wait for that.
constexpr std::uint64_t kSmallBatch = 8;
/// When a thread has answered clients for this long, the other I/O threads are woken to answer theirs.
constexpr base::Duration kLongestAnswering = std::chrono::microseconds(300);
/// How late the distant timers of connections to other members may fire. They then share the wake-up of a heartbeat.
constexpr base::Duration kTimerSlack = std::chrono::milliseconds(250);

/// This thread looks at all loops before it sleeps, so what it sends to them needs no wake-up.
thread_local bool runs_loops_next = false;
thread_local bool has_sent_work = false;

/// Returns whether the step has done something, or has left work for a loop. The caller then runs another round.
template <typename Step>
bool step_loop(Step step) {
  runs_loops_next = true;
  has_sent_work = false;
  const bool did = step();
  runs_loops_next = false;
  return did || has_sent_work;
}

}  // namespace

Core::Core(Member& member, net::IoThreads& clients, net::IoThread& own, std::function<void(base::Instant)> on_tick)
    : member_(member),
      clients_(clients),
      own_(own),
      on_tick_(std::move(on_tick)),
      ticks_(member.config().heartbeat_interval, member.clock().now()),
      alarm_(own),
      seal_alarm_(own) {
  for (unsigned i = 0; i < clients_.size(); ++i) {
    clients_[i].before_each_turn([] { runs_loops_next = true; });
    clients_[i].on_batch_end([this, i] { run_for_clients(clients_[i]); });
  }
  // A tick that has waited for a heartbeat comes before that heartbeat, which resets the election timer.
  own_.before_each_turn([this] {
    runs_loops_next = true;
    tick_if_due();
    member_.wal_loop().tick(own_.now());
  });
  own_.after_each_turn([this] { run_in_own_thread(); });
  own_.set_timer_slack(kTimerSlack);
  alarm_.set(ticks_.alarm(false));
}

void Core::wake() {
  has_sent_work = true;
  if (runs_loops_next) return;
  for (unsigned i = 0; i < clients_.size(); ++i)
    if (clients_[i].is_current()) return clients_[i].turn_again();
  own_.wake();
}

void Core::tick_if_due() {
  const base::Instant now = own_.now();
  if (stopping_ || !ticks_.take(now)) return;
  const MemberState& state = member_.state();
  alarm_.set(ticks_.alarm(std::exchange(heard_peers_, false) && state.has_leader() && !state.is_leader()));
  member_.tick();
  on_tick_(now);
}

void Core::run_for_clients(net::IoThread& io) {
  runs_loops_next = false;
  net::DeferredWakes wakes;
  bool did = !stopping_.load(std::memory_order_relaxed);
  for (int round = 0; did && round < kRoundsPerTurn; ++round) {
    did = run_raft_and_tasks();
    did |= wakes.owed_to(own_) && own_.help();
    wakes.wake_all();
    if (log_has_work() && log_is_quick()) {
      did |= log_.run([this] { return step_log(); });
      did |= wakes.owed_to(own_) && own_.help();
    } else if (log_has_work() && !log_.leave_to_holder()) {
      own_.wake();
    }
    did |= apply_.run([this] { return step_apply(ApplyLoop::Entries::kShort); });
    if (!wakes.owed_to(own_)) wakes.wake_all();
  }
  if (did) io.turn_again();
  if (member_.apply_loop().long_entry_waits()) own_.wake();
}

void Core::run_in_own_thread() {
  runs_loops_next = false;
  net::DeferredWakes wakes;
  bool did = !stopping_.load(std::memory_order_relaxed);
  for (int round = 0; did && round < kRoundsPerTurn; ++round) {
    did = run_raft_and_tasks();
    did |= own_.help();
    did |= apply_short_entries();
    did |= answer_clients(wakes);
    did |= sync_log(wakes) || apply_long_entry(wakes);
  }
  if (did) own_.wake();
}

bool Core::run_raft_and_tasks() {
  const bool did = raft_.run([this] { return step_loop([this] { return member_.step_raft(); }); });
  return tasks_.run([this] { return step_loop([this] { return member_.step_tasks(); }); }) || did;
}

bool Core::step_apply(ApplyLoop::Entries entries) {
  return step_loop([&] { return member_.step_apply(entries); });
}

bool Core::log_has_work() const {
  return !member_.wal_loop().idle() && !member_.failure().failed();
}

bool Core::log_is_quick() const {
  const WalLoop& log = member_.wal_loop();
  return log.recent_sync() < kQuickSync && !log.snapshot_waits() && !log.stalled_recently();
}

bool Core::step_log() {
  if (!log_has_work()) return false;
  WalLoop& log = member_.wal_loop();
  const base::Instant seal_at = log.seal_at();
  const bool did = step_loop([&] {
    const auto stepped = log.step();
    if (!stepped) member_.failure().report("write-ahead log failed", stepped.error());
    return stepped && *stepped;
  });
  if (log.seal_at() != seal_at && log.seal_at() != base::Instant::max()) seal_alarm_.set(log.seal_at());
  return did;
}

void Core::expect_to_block(net::DeferredWakes& wakes) {
  own_.help();
  own_.step_away();
  own_.call_spare();
  wakes.wake_all();
}

bool Core::sync_log(net::DeferredWakes& wakes) {
  if (!log_has_work()) return false;
  // There is one step at a time, so that raft hears of each sync before the next one begins.
  return log_.run(
      [&] {
        if (log_is_quick())
          own_.step_away();
        else
          expect_to_block(wakes);
        if (member_.apply_loop().long_entry_waits()) own_.wake();
        step_log();
        return true;
      },
      1);
}

bool Core::clients_keep_it_busy() const {
  const MemberState& state = member_.state();
  return state.committed > state.applied + kSmallBatch && member_.proposer().pending() > kSmallBatch;
}

bool Core::apply_short_entries() {
  if (!apply_due_.exchange(false) && member_.apply_loop().idle()) return false;
  if (clients_keep_it_busy()) return clients_[0].wake(), false;
  const bool did = apply_.run([this] {
    own_.step_away();  // an entry may have to read the database
    return step_apply(ApplyLoop::Entries::kShort);
  });
  if (did) apply_due_ = true;
  return did;
}

bool Core::apply_long_entry(net::DeferredWakes& wakes) {
  if (!member_.apply_loop().long_entry_waits()) return false;
  const bool did = apply_.run(
      [&] {
        expect_to_block(wakes);
        return step_apply(ApplyLoop::Entries::kAll);
      },
      1);
  if (did) apply_due_ = true;
  return did;
}

bool Core::answer_clients(net::DeferredWakes& wakes) {
  bool did = false;
  base::Instant until = base::Instant::max();
  for (unsigned i = 0; i < clients_.size(); ++i) {
    if (!wakes.owed_to(clients_[i])) continue;
    const base::Instant now = member_.clock().now();
    if (now > until || answering_.exchange(true)) break;
    until = std::min(until, now + kLongestAnswering);
    own_.step_away();  // an answer may have to read the database
    did |= clients_[i].help();
    answering_ = false;
  }
  if (wakes.owed_to(own_)) did |= own_.help();
  wakes.wake_all();
  return did;
}

}  // namespace etcdpp::server
