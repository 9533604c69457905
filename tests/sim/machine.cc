#include "machine.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include <etcdpp/state/errc.h>

#include "checkers/checkers.h"
#include "member_settings.h"
#include "printed_log.h"

namespace etcdpp::sim {

namespace {

using std::chrono::milliseconds;

constexpr base::Duration kHeartbeat = milliseconds(100);
/// A restart after a failure, as a service manager does it.
constexpr base::Duration kRestartPause = milliseconds(300);
/// A damaged member may have to wait for the others.
constexpr base::Duration kPauseAfterRefusal = milliseconds(1500);
/// How long a member waits for the answer of another one.
constexpr base::Duration kPatienceWithPeers = milliseconds(2000);
/// The longest time that a slow loop takes to begin.
constexpr base::Duration kSlow = milliseconds(3000);

}  // namespace

Machine::Machine(World& world, const ClusterTuning& tuning, const Setup& setup)
    : world_(world),
      tuning_(tuning),
      number_(setup.number),
      name_(fmt::format("m{}", setup.number + 1)),
      random_(setup.seed),
      clock_(world.agenda.clock(), static_cast<std::int64_t>(random_.below(2 * tuning.most_drift_ppm + 1)) - static_cast<std::int64_t>(tuning.most_drift_ppm)),
      disk_(random_.next(), setup.directory + "/" + name_, world.trace),
      logger_(std::make_unique<PrintedLog>(world.trace)),
      executor_(clock_),
      clients_(tuning.member, random_, world.agenda.clock(), executor_, world.history, world.trace),
      watchers_(tuning.member, random_, clock_, world.history, world.trace),
      snapshots_(world, setup.number, random_.next(), [this] { rouse(); }),
      repairs_(world, disk_, {config_, disk_, clock_, *logger_, tuning.member.segment_size}, setup.joining, tuning.member.bug) {
  config_.name = name_;
  config_.data_dir = setup.directory + "/" + name_ + "/data";
  config_.initial_cluster = setup.initial_cluster;
  config_.initial_advertise_peer_urls = {{"http", name_ + ":2380", ""}};
  config_.advertise_client_urls = {{"http", name_ + ":2379", ""}};
  config_.heartbeat_interval = milliseconds(100);
  config_.snapshot_count = tuning.member.snapshot_count;
  config_.snapshot_catchup_entries = tuning.member.snapshot_catchup_entries;
  config_.backend_batch_interval = tuning.member.batch_interval;
  config_.backend_batch_limit = tuning.member.batch_limit;
  config_.compaction_batch_limit = tuning.member.compaction_batch_limit;
  config_.self_repair = "replace";
  config_.self_repair_interval = {};
  config_.max_wals = 1;
  config_.max_snapshots = 1;
  config_.unsafe_no_fsync = tuning.member.bug == Bug::kUnsyncedLog;
  if (tuning.member.bug == Bug::kUnsyncedDatabase) disk_.ignore_database_syncs();
  if (tuning.member.bug == Bug::kUnsyncedNames) disk_.ignore_name_syncs();
  disk_.before_sync = [this] {
    if (log_step_) log_step_->yield();
  };
  world_.machines.push_back(this);
}

Machine::~Machine() {
  dying_ = true;
  finish_log_step();
  clients_.disconnect();
  watchers_.disconnect();
  snapshots_.disconnect();
  executor_.drop();  // A long read that waits here uses the member, which is destroyed next.
}

void Machine::every(base::Duration shortest, base::Duration longest, std::move_only_function<void()> what) {
  const auto spread = static_cast<std::uint64_t>((longest - shortest).count());
  world_.agenda.after(shortest + base::Duration(random_.below(spread + 1)), [this, shortest, longest, what = std::move(what)]() mutable {
    world_.trace.about(name_);
    if (member_ && paused_ == 0) what();
    every(shortest, longest, std::move(what));
  });
}

void Machine::switch_on() {
  const base::Duration beat = world_.history.settings_differ ? kShortestHeartbeat : kHeartbeat;
  every(beat, beat, [this, beat, since = base::Duration{}]() mutable {
    if ((since += beat) < config_.heartbeat_interval) return;
    since = {};
    tick();
  });
  every(tuning_.request_interval / 4, tuning_.request_interval * 7 / 4, [this] {
    if (world_.requests_left == 0 || !serving() || !clients_.ask()) return;
    --world_.requests_left;
    rouse();
  });
  every(tuning_.watch_interval / 4, tuning_.watch_interval * 7 / 4, [this] {
    watchers_.step();
    rouse();
  });
  start();
}

Repairs::Opened Machine::open(const std::optional<server::Joining>& joining) {
  server::Member::Options options{.config = config_,
                                  .env = disk_,
                                  .clock = clock_,
                                  .logger = *logger_,
                                  .peers = this,
                                  .joining = joining,
                                  .seed = random_.next(),
                                  .on_failure = [](const base::Error&) {},
                                  .on_ready = {},
                                  .on_removed = [this] { removed_ = true; },
                                  .wal_segment_size = tuning_.member.segment_size,
                                  .memory_snapshot_entries = tuning_.memory_snapshot_entries,
                                  .event_log = event_log_options(tuning_.member),
                                  .copy_pace = {.slice_bytes = tuning_.member.copy_bytes, .log_is_slow = {}}};
  if (tuning_.member.large) options.large = {.store = {}, .held_bytes = 0};
  if (tuning_.member.overload) options.admission = kTinyAdmission;
  return server::Member::open(std::move(options));
}

void Machine::start() {
  world_.trace.about(name_);
  ++life_;
  older_release_ = tuning_.older_releases && random_.one_in(2);
  if (world_.history.settings_differ) choose_settings(random_, config_);
  auto opened = repairs_.open([this](const std::optional<server::Joining>& joining) { return open(joining); });
  if (!opened && opened.error().code == server::Errc::kRemovedMember) {
    removed_ = true;
    return world_.trace.line("was removed from the cluster");
  }
  if (!opened) {
    world_.trace.line("does not open");
    world_.trace.note(opened.error().message());
    // The operator tries again with another --max-learners.
    const bool bad_setting = world_.history.settings_differ && opened.error().code == server::Errc::kMembershipTooManyLearners;
    if (!disk_.has_failed() && repairs_.damaged()) return go_down(End::kKilled, kPauseAfterRefusal);
    if (!disk_.has_failed() && !bad_setting) return world_.violate(name_ + " does not open: " + opened.error().message());
    return go_down(disk_.is_off() ? End::kPowerLost : End::kKilled, disk_.is_off() ? down_after_loss_ : kRestartPause);
  }
  member_ = std::move(*opened);
  id_ = member_->state().member_id;
  world_.network.add(number_, id_);
  world_.invariants.restarted(id_);
  world_.history.shortest_lease = world_.history.settings_differ ? kLongestShortestLease : member_->lessor()->min_ttl_seconds();
  if (!repairs_.rolled_back()) world_.ledger.observe(member_->raft_loop().raft());
  clients_.connect(*member_);
  watchers_.connect(*member_);
  snapshots_.connect(*member_);
  due_ = {};
  leases_.clear();
  rouse();
}

void Machine::go_down(End how, base::Duration time) {
  if (member_) end(how);
  else if (how == End::kPowerLost && !disk_.is_off()) disk_.lose_power_now();
  ++down_;
  world_.agenda.after(time, [this] { come_up(); });
}

void Machine::come_up() {
  if (--down_ > 0) return;
  world_.trace.about(name_);
  world_.trace.line("starts");
  using Loss = test::FaultEnv::Loss;
  static constexpr Loss kLosses[] = {Loss::kRandom, Loss::kRandom, Loss::kAll, Loss::kNone};
  const bool off = disk_.is_off();
  disk_.restart(off ? Disk::Restart::kPowerLost : Disk::Restart::kProcessKilled, kLosses[random_.below(4)]);
  repairs_.strike();
  start();
}

void Machine::end(End how) {
  world_.trace.about(name_);
  world_.trace.line(how == End::kStopped ? "stops" : how == End::kKilled ? "is killed" : "loses its power");
  world_.ledger.record_end(member_->raft_loop().raft());
  if (how == End::kStopped) finish_log_step();
  if (how == End::kStopped && paused_ == 0) {
    member_->stop();
    member_->close();
    if (const auto error = member_->failure().error(); error && !disk_.has_failed()) world_.violate(name_ + " cannot stop: " + error->message());
  }
  // Some answers still get out; not those of the step within which the power went.
  const std::size_t leaving = disk_.is_off() ? std::min(answers_before_step_, executor_.waiting()) : executor_.waiting();
  for (std::size_t i = random_.below(leaving + 1); i > 0; --i) executor_.step();
  ++life_;
  clients_.disconnect();
  watchers_.disconnect();
  if (how == End::kPowerLost) disk_.lose_power_now();
  if (how == End::kKilled) disk_.end_process();
  dying_ = true;
  finish_log_step();
  dying_ = false;
  snapshots_.disconnect();
  executor_.drop();
  member_.reset();
  process_ends_.own_process_ended(tuning_.ends_are_seen && !disk_.is_off());
}

void Machine::lose_power_at_call(std::uint64_t n, base::Duration time) {
  down_after_loss_ = time;
  disk_.lose_power_at_call(n);
}

void Machine::pause() {
  ++paused_;
  for (int& held : held_) ++held;
}

void Machine::resume() {
  --paused_;
  // The timer is late, so it fires at once.
  if (member_ && paused_ == 0) {
    world_.trace.about(name_);
    tick();
  }
  for (std::size_t i = 0; i < kLoops; ++i) release(static_cast<Loop>(i));
}

void Machine::release(Loop loop) {
  if (--held_[index(loop)] == 0) rouse();
}

bool Machine::check_alive() {
  if (!member_) return false;
  if (disk_.is_off()) {
    go_down(End::kPowerLost, down_after_loss_);
    return false;
  }
  if (const auto error = member_->failure().error()) {
    if (!repairs_.explains(*error) && !disk_.has_failed()) world_.violate(name_ + " failed, and its disk had not: " + error->message());
    go_down(End::kKilled, kRestartPause);
    return false;
  }
  if (removed_) {
    end(End::kStopped);
    ++down_;  // for ever
    return false;
  }
  return true;
}

void Machine::receive(raft::Message message) {
  if (!member_ || message.to != id_ || !repairs_.lets_in(message, member_->raft_loop().raft())) return;
  process_ends_.heard(message);
  world_.departures.received(message);
  if (tuning_.member.bug == Bug::kTermIgnored && message.type == raft::MessageType::kProp) message.log_term = 0;
  member_->receive(std::move(message));
  rouse();
}

void Machine::send(std::vector<raft::Message> messages) {
  if (disk_.is_off() || dying_ || repairs_.rolled_back()) return;
  for (const raft::Message& message : messages) world_.ledger.record(message);
  for (const raft::Message& message : messages) world_.departures.sent(message, id_);
  const auto snapshots = std::ranges::stable_partition(messages, [](const raft::Message& message) { return message.type != raft::MessageType::kSnap; });
  for (raft::Message& message : snapshots) snapshots_.send(std::move(message));
  messages.erase(snapshots.begin(), snapshots.end());
  process_ends_.post_proposals(messages);
  world_.network.send(number_, std::move(messages));
}

base::Duration Machine::round_trip(raft::NodeId id) const {
  const auto other = world_.network.machine_of(id);
  return other ? world_.network.round_trip(number_, *other) : base::Duration{};
}

bool Machine::checks_proposal_terms(raft::NodeId id) const {
  const auto other = world_.network.machine_of(id);
  return other && !older_release_ && !world_.machines[*other]->older_release_;
}

void Machine::wake_at(base::Instant when) {
  // A timer is a little late, by more than the drift of the clock.
  const base::Duration pause = std::max(when - clock_.now(), base::Duration{});
  world_.agenda.after(pause + pause / 100 + base::Duration(random_.below(4'000'000)), [this] { rouse(); });
}

template <typename Answer>
void Machine::ask(raft::NodeId other, std::move_only_function<void(server::Member&, server::Done<Answer>)> question, server::Done<Answer> done) {
  const auto waiting = std::make_shared<server::Done<Answer>>(std::move(done));
  const auto answer = [this, waiting, life = life_](base::Result<Answer> result) {
    if (life != life_ || !*waiting) return;
    std::exchange(*waiting, nullptr)(std::move(result));
    rouse();
  };
  world_.agenda.after(kPatienceWithPeers, [answer] { answer(base::Error(server::Errc::kTimeout)); });
  const auto to = world_.network.machine_of(other);
  if (!to) return;
  world_.network.carry(number_, *to, [this, to = *to, answer, question = std::move(question)]() mutable {
    Machine& machine = *world_.machines[to];
    if (!machine.running()) return;
    question(machine.member(), [this, to, answer](base::Result<Answer> result) mutable {
      world_.network.carry(to, number_, [answer, result = std::move(result)]() mutable { answer(std::move(result)); });
    });
    machine.rouse();
  });
}

void Machine::renew_lease(raft::NodeId leader, lease::LeaseId id, server::Done<std::int64_t> done) {
  ask<std::int64_t>(leader, [id](server::Member& member, auto answer) { member.renew_lease_for_peer(id, std::move(answer)); }, std::move(done));
}

void Machine::time_to_live(raft::NodeId leader, const etcdserverpb::LeaseTimeToLiveRequest& request,
                           server::Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  ask<etcdserverpb::LeaseTimeToLiveResponse>(
      leader, [request](server::Member& member, auto answer) { member.time_to_live_for_peer(request, std::move(answer)); }, std::move(done));
}

void Machine::versions(std::vector<raft::NodeId> members, server::Done<server::MemberVersions> done) {
  struct Survey {
    server::Done<server::MemberVersions> done;
    std::size_t missing;
    server::MemberVersions versions{};
  };
  if (members.empty()) return done(server::MemberVersions{});
  const auto survey = std::make_shared<Survey>(std::move(done), members.size());
  for (const raft::NodeId id : members)
    ask<server::Version>(
        id, [](server::Member&, auto answer) { answer(server::own_version()); },
        [survey, id](const base::Result<server::Version>& version) {
          survey->versions[id] = version ? std::optional(*version) : std::nullopt;
          if (--survey->missing == 0) survey->done(std::move(survey->versions));
        });
}

base::Duration Machine::delay(Loop loop) {
  const Pace& pace = tuning_.paces[index(loop)];
  auto longest = static_cast<std::uint64_t>(pace.shortest.count()) << random_.below(pace.doublings + 1);
  if (slow_[index(loop)] > 0) longest = static_cast<std::uint64_t>(kSlow.count()) >> random_.below(8);
  return base::Duration(longest / 2 + random_.below(longest));
}

void Machine::rouse() {
  if (!member_) return;
  for (std::size_t i = 0; i < kLoops; ++i) {
    if (!due_[i] && held_[i] == 0) run_after(delay(static_cast<Loop>(i)), static_cast<Loop>(i));
  }
}

void Machine::run_after(base::Duration time, Loop loop) {
  due_[index(loop)] = true;
  world_.agenda.after(time, [this, loop, life = life_] {
    if (life != life_) return;
    due_[index(loop)] = false;
    if (held_[index(loop)] == 0) run(loop);
  });
}

base::Result<bool> Machine::step_log_slowly() {
  if (!log_step_) log_step_.emplace([this] { log_stepped_ = member_->wal_loop().step(); });
  if (log_step_->resume()) {
    log_step_.reset();
    return log_stepped_;
  }
  run_after(sync_time_, Loop::kLog);
  return true;
}

void Machine::finish_log_step() {
  if (!log_step_) return;
  while (!log_step_->resume()) {
  }
  log_step_.reset();
  if (!log_stepped_ && !dying_) member_->failure().report("write-ahead log failed", log_stepped_.error());
}

void Machine::run(Loop loop) {
  world_.trace.about(name_);
  answers_before_step_ = executor_.waiting();
  const bool did = step(loop);
  FirstInstallation& first = world_.first_installation;
  if (first.machine == number_ && first.calls == 0 && member_->state().applied >= first.index) first.calls = disk_.calls() - first.calls_before;
  if (check_alive() && did) rouse();
}

bool Machine::step(Loop loop) {
  const auto done = [this](std::string_view what, const base::Result<bool>& stepped) {
    if (!stepped) member_->failure().report(what, stepped.error());
    return stepped.value_or(false);
  };
  switch (loop) {
    case Loop::kRaft: {
      const bool under_floor = member_->raft_loop().raft().floor().has_value();
      const raft::Index last_index = member_->raft_loop().raft().last_entry().second;
      const bool did = member_->step_raft();
      if (!did) return false;
      world_.departures.stepped(member_->raft_loop().raft(), last_index);
      if (std::string broken = world_.invariants.observe(member_->raft_loop().raft()); !broken.empty()) world_.violate(std::move(broken));
      if (under_floor && !repairs_.rolled_back()) world_.ledger.observe(member_->raft_loop().raft());
      return true;
    }
    case Loop::kLog: {
      const bool slowly = log_step_ || (sync_time_ != base::Duration::zero() && !member_->wal_loop().idle());
      if (!slowly && sync_time_ != base::Duration::zero()) return false;
      return done("write-ahead log failed", slowly ? step_log_slowly() : member_->wal_loop().step());
    }
    case Loop::kApply: return member_->step_apply();
    case Loop::kTasks: return member_->step_tasks();
    case Loop::kCommits: return done("database commit failed", member_->committer().step());
    case Loop::kPreallocator: return member_->preallocator().step();
    case Loop::kAnswers: return executor_.step();
  }
  return false;
}

void Machine::tick() {
  if (!repairs_.tick(*member_)) return go_down(End::kKilled, kRestartPause);
  member_->tick();
  watchers_.tick();
  observe_leases();
  check_window(*member_, clients_.idle(), [this](const std::string& what) { world_.violate(name_ + ": " + what); });
  check_queues(*member_, tuning_.member, [this](const std::string& what) { world_.violate(name_ + ": " + what); });
  if (random_.one_in(50)) member_->purge();
  if (random_.one_in(10 * tuning_.member.defragment_one_in)) {
    member_->backend()->defragment([this](const base::Result<backend::Defragmented>& done) {
      if (done) ++defragmentations_;
      else if (!disk_.has_failed() && done.error().code != backend::Errc::kCancelled && done.error().code != backend::Errc::kReplaced)
        world_.violate(name_ + ": defragmentation failed: " + done.error().message());
    });
  }
  rouse();
}

void Machine::observe_leases() {
  std::vector<lease::LeaseId> now = member_->lessor()->leases();
  std::ranges::sort(now);
  for (const lease::LeaseId id : leases_) {
    if (std::ranges::binary_search(now, id)) continue;
    world_.trace.line(fmt::format("lease {} is gone", id));
    world_.history.lease_ends.push_back({id, world_.agenda.now()});
  }
  leases_ = std::move(now);
}

base::Result<PresentLog> Machine::read_log() {
  base::Result<PresentLog> log;
  disk_.observe([&](base::Env& env) { log = PresentLog::read(env, config_.effective_wal_dir()); });
  return log;
}

}  // namespace etcdpp::sim
