#include <etcdpp/member/member.h>

#include <algorithm>

#include <etcdpp/config/zap_logger.h>
#include <etcdpp/member/loops/log_pace.h>
#include <etcdpp/state/entry/request_codec.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/state/replay/v2_probes.h>

#include "snapshot/snapshotter.h"
#include "tasks/auto_compactor.h"
#include "tasks/promise_keeper.h"
#include "tasks/proposal_timeouts.h"
#include "tasks/publisher.h"
#include "tasks/quota_keeper.h"
#include "tasks/version_monitor.h"

namespace etcdpp::server {

namespace {

/// The limit for the proposals of other members in the inbox of raft.
constexpr std::size_t kInboxBytes = 128u << 20;
/// The limit for entries that are proposed and not applied yet. While a disk hangs, clients time out and propose again, and
/// all of it would stay in memory.
constexpr std::uint64_t kUnappliedBytes = 1u << 30;
/// As in etcd: how long a call about leases waits until all committed entries are applied.
constexpr base::Duration kApplyWait = std::chrono::seconds(1);
/// The limit for entries on their way to one follower. The transport would drop messages at twice as much.
constexpr std::uint64_t kInflightBytes = 32u << 20;
/// After a snapshot, a follower may lack entries of this size, or of the size of the database if that is more.
constexpr std::uint64_t kLeastBacklogBytes = 1u << 30;
constexpr std::uint64_t kRoomForSnapshotFile = 256u << 10;

raft::Config raft_config(const config::Config& c, std::uint64_t id, raft::MemoryStorage& storage, base::Logger& logger,
                         std::uint64_t seed, std::uint64_t consistent_index, const std::optional<raft::Floor>& floor) {
  raft::Config config;
  config.floor = floor;
  // Entries in the database are not handed out again. The commit index of the log may be older, because a crash can
  // lose it.
  if (consistent_index >= storage.first_index()) config.applied = std::min(consistent_index, storage.hard_state().commit);
  config.id = id;
  config.storage = &storage;
  config.logger = &logger;
  config.seed = seed;
  config.election_ticks = c.election_ticks();
  config.heartbeat_ticks = 1;
  config.async_storage_writes = true;
  config.vote_requests_wait_for_disk = true;
  config.pre_vote = c.pre_vote;
  config.log_stale_acknowledgements = false;
  // Otherwise a leader that was removed would lead on, refuse every proposal, and keep the others from an election.
  config.step_down_on_removal = true;
  config.asker_confirms_read = true;
  config.silent_on_commit = true;
  config.max_uncommitted_entries_size = kUnappliedBytes;
  config.max_inflight_bytes = kInflightBytes;
  return config;
}

}  // namespace

Member::Member(Options options)
    : options_(std::move(options)),
      metrics_(std::make_unique<MemberMetrics>()),
      failure_(options_.logger, options_.on_failure, options_.on_corruption),
      quota_(options_.config.effective_quota_bytes(), &state_.quota_waived),
      tasks_(options_.clock, options_.wake_core),
      event_log_(std::make_unique<mvcc::EventLog>(1, options_.event_log)),
      commit_report_({options_.clock, options_.logger, *metrics_, views_}) {}

Member::~Member() { views_.pins().on_let_go({}); }

base::Result<std::unique_ptr<Member>> Member::open(Options options) {
  std::unique_ptr<Member> member(new Member(std::move(options)));
  ETCDPP_ASSIGN(Bootstrapped boot, member->bootstrap());
  ETCDPP_TRY(member->assemble(std::move(boot)));
  return member;
}

base::Result<Bootstrapped> Member::bootstrap() {
  const Options& options = options_;
  BootstrapOptions boot_options{options.config, options.env, options.clock, options.logger, views_, lessor_, event_log_.get()};
  boot_options.wal.segment_size = options.wal_segment_size;
  boot_options.wal.unsafe_no_fsync = options.config.unsafe_no_fsync;
  boot_options.wal.outlasts_full_disk = options.reserve_bytes != 0;
  boot_options.wal.logger = &options.logger;
  boot_options.wal.clock = &options.clock;
  boot_options.threads = options.threads;
  boot_options.joining = options.joining;
  boot_options.wal.on_sync = [&m = *metrics_](base::Duration took) { m.wal_sync.observe(took); };
  boot_options.wal.on_write = [&m = *metrics_](std::size_t bytes, base::Duration took) {
    m.wal_bytes.add(bytes);
    m.wal_write.observe(took);
  };
  return server::bootstrap(boot_options);
}

base::Result<> Member::assemble(Bootstrapped boot) {
  boot_ = std::move(boot);
  const config::Config& config = options_.config;
  state_.member_id = boot_.member_id;
  state_.cluster_id = boot_.cluster_id;
  state_.shadow = config.shadow;
  ids_ = std::make_unique<RequestIdGenerator>(boot_.member_id, options_.clock.wall_milliseconds());
  read_indexer_ = std::make_unique<ReadIndexer>(*ids_, options_.clock,
                                                [this](base::SharedBytes c) { return raft_loop_->start_read_index(std::move(c)); },
                                                options_.logger, options_.seed, options_.wake_core);

  const std::shared_ptr<AppliedState> state = std::move(boot_.applied);
  mvcc::Store& store = state->store;
  const std::uint64_t applied = state->opened_index();
  views_.discard_with([this](std::shared_ptr<const void> large) { dispose(std::move(large)); });
  use(state);
  store.publish(applied);
  event_log_->reset(store.revision());
  options_.logger.info("kvstore restored", {{"current-rev", store.revision()}});
  if (const std::int64_t probes = count_stored_v2_probes(store); probes != 0)
    options_.logger.error("etcdpp 0.3.0 or older took health probes of etcd's v2 API for writes, so this member's revisions may differ from the others'",
                          {{"probes", probes}, {"next-step", "run `etcdppctl member repair " + base::hex(boot_.member_id) + "`, which refills it if a majority differs"}});
  log_quota(options_.logger, config.quota_backend_bytes, quota_);

  ETCDPP_TRY(assemble_raft_loop(applied));
  assemble_apply_loop(*state);
  views_.pins().on_let_go([this] { apply_loop_->wake(); });
  assemble_snapshot_installer();
  const repair::Promises promises = *boot_.promises->promises();
  if (promises.floor) promised_members_ = promises.members;
  wal_loop_ = std::make_unique<WalLoop>(std::move(boot_.log), *raft_loop_, *snapshot_installer_, options_.clock,
                                        std::move(boot_.promises), options_.wake_core);
  raft_loop_->connect(*wal_loop_, *apply_loop_);
  state_.applied = applied;
  assemble_snapshotter();
  assemble_primary_lessor();
  assemble_tasks(promises);
  assemble_disk_monitor();

  ETCDPP_ASSIGN(const base::Duration retention, config.parsed_auto_compaction_retention());
  if (retention > base::Duration{}) {
    const auto mode = config.auto_compaction_mode == "revision" ? AutoCompactor::Mode::kRevision : AutoCompactor::Mode::kPeriodic;
    auto_compactor_ = std::make_unique<AutoCompactor>(mode, retention, options_.clock.now(), store.revision(), options_.logger);
  }

  options_.logger.info("starting etcd server",
                       {{"local-member-id", base::hex(boot_.member_id)},
                        {"local-server-version", config::kEtcdVersion},
                        {"cluster-id", base::hex(boot_.cluster_id)},
                        {"cluster-version", state->membership.cluster_version().empty() ? std::string("to_be_decided") : state->membership.cluster_version()}});
  return {};
}

base::Result<> Member::assemble_raft_loop(std::uint64_t applied) {
  const config::Config& config = options_.config;
  raft_logger_ = std::make_unique<config::NamedLogger>(options_.logger, "raft");
  holds_ = std::make_unique<TransferHolds>(TransferHolds::Options{
      .segments = {options_.env, config.effective_wal_dir(), options_.run_slowly},
      .logger = options_.logger,
      .memory_bytes = options_.large.held_bytes,
      .most_bytes = [this] { return std::max(kLeastBacklogBytes, backend()->sizes().live); },
  });
  raft::Config settings = raft_config(config, boot_.member_id, *boot_.raft_storage, *raft_logger_, options_.seed, applied, boot_.promises->promises()->floor);
  settings.compacted_entries = holds_.get();
  ETCDPP_ASSIGN(raft::RawNode raw, raft::RawNode::create(settings));
  if (!boot_.bootstrap_peers.empty()) ETCDPP_TRY(raw.bootstrap(boot_.bootstrap_peers));

  const Proposer::Limits limits{effective_max_request_bytes(config.max_request_bytes), config.request_timeout(),
                                config.heartbeat_interval, config.feature_gates.priority_request,
                                config.election_timeout, options_.admission};
  proposer_ = std::make_unique<Proposer>(*ids_, state_, options_.clock, limits, options_.wake_core);
  RaftLoop::Ports raft_ports{
      .peers = peers(),
      .holds = *holds_,
      .proposer = *proposer_,
      .read_indexer = *read_indexer_,
      .member = state_,
      .failure = failure_,
      .logger = options_.logger,
      .clock = options_.clock,
      .config = config,
      .listener = *this,
      .wake = options_.wake_core,
  };
  raft_loop_ = std::make_unique<RaftLoop>(std::move(raw), std::move(boot_.raft_storage), kInboxBytes, std::move(raft_ports));
  return {};
}

void Member::assemble_apply_loop(AppliedState& state) {
  const config::Config& config = options_.config;
  ApplyState apply_state(state, {.lessor = lessor_,
                                     .quota = quota_,
                                     .clock = options_.clock,
                                     .logger = options_.logger,
                                     .metrics = *metrics_,
                                     .comparisons = comparisons_,
                                     .local_member_id = boot_.member_id,
                                     .max_learners = static_cast<std::size_t>(config.max_learners),
                                     .persist_checkpoints = config.feature_gates.lease_checkpoint_persist,
                                     .warning_apply_duration = config.warning_apply_duration,
                                     .logins = options_.logins});
  ApplyLoop::Ports apply_ports{
      .raft = *raft_loop_,
      .waiters = *proposer_,
      .failure = failure_,
      .member = state_,
      .listener = *this,
      .wake = options_.wake_core,
      .wal_directory = config.effective_wal_dir(),
      .skipped_entry = config.force_skip_entry,
  };
  apply_loop_ = std::make_unique<ApplyLoop>(std::move(apply_state), state.storage_version, std::move(apply_ports));
}

void Member::assemble_snapshotter() {
  Snapshotter::Ports ports{
      .config = options_.config,
      .env = options_.env,
      .clock = options_.clock,
      .logger = options_.logger,
      .metrics = *metrics_,
      .failure = failure_,
      .member = state_,
      .compact_log = [this](std::uint64_t applied) { raft_loop_->compact_log(applied, options_.config.snapshot_catchup_entries); },
      .commit = [this](backend::Backend::CommitDone done) { apply_loop_->state().backend.request_commit(std::move(done)); },
      .release =
          [this](wal::SnapshotMarker marker, std::function<void()> released) {
            wal_loop_->release(std::move(marker), std::move(released));
          },
      .post = [this](std::function<void()> what) { apply_loop_->post([what = std::move(what)](ApplyLoop&) { what(); }); },
      .borrow_room = [this] { static_cast<void>(backend()->commit_loop().lend_room(kRoomForSnapshotFile)); },
  };
  snapshotter_ = std::make_unique<Snapshotter>(std::move(ports), boot_.snapshot_index, options_.memory_snapshot_entries);
}

void Member::assemble_tasks(const repair::Promises& promises) {
  const ProposeOwn propose = [this](RequestField field, std::string_view request, Done<ResponseMessage> done) {
    proposer_->propose_own(0, field, request, std::move(done), tasks_);
  };
  commit_watch_ = std::make_unique<CommitWatch>(state_);
  promise_keeper_ = std::make_unique<PromiseKeeper>(
      promises, PromiseKeeper::Ports{state_, *wal_loop_, tasks_, options_.logger, options_.on_ready});
  // If the last run ended before it erased its floor, raft has dropped that already, and the raft loop will not tell.
  if (promises.floor && !raft_loop_->raft().floor()) on_floor_dropped();
  publisher_ = std::make_unique<Publisher>(Publisher::Ports{options_.config, state_, tasks_, options_.logger, propose, [this] { promise_keeper_->ready_if_due(); }});
  if (const base::Duration kept = options_.config.compact_before_quota; kept > base::Duration{} && quota_.limit_bytes())
    quota_keeper_ = std::make_unique<QuotaKeeper>(
        QuotaKeeper::Ports{state_, views_, present_, options_.clock, options_.logger, propose}, kept,
        quota_.limit_bytes());
  timeouts_ = std::make_unique<ProposalTimeouts>(ProposalTimeouts::Ports{
      .member = state_,
      .tasks = tasks_,
      .active_since = [this](raft::NodeId id) { return peers().active_since(id); },
      .voters = [this] { return facts()->membership.conf_state().voters; },
  });
  version_monitor_ = std::make_unique<VersionMonitor>(VersionMonitor::Ports{
      .config = options_.config,
      .member = state_,
      .clock = options_.clock,
      .logger = options_.logger,
      .facts = [this] { return facts(); },
      .ask_versions =
          [this](std::vector<raft::NodeId> others, Done<MemberVersions> done) {
            peers().versions(std::move(others), [this, done = std::move(done)](base::Result<MemberVersions> versions) mutable {
              tasks_.post([done = std::move(done), versions = std::move(versions)]() mutable { done(std::move(versions)); });
            });
          },
      .propose = propose,
      .set_storage_version =
          [this](std::string version) {
            apply_loop_->post([version = std::move(version)](ApplyLoop& loop) { loop.set_storage_version(version); });
          },
  });
}

void Member::assemble_disk_monitor() {
  deletion_detector_ = std::make_unique<DeletionDetector>(DeletionDetector::Ports{
      .logger = options_.logger,
      .wal_is_deleted = [this] { return wal_loop_->log().has_deleted_segment(); },
      .database_is_deleted = [this] { return backend()->database()->is_deleted(); },
      .on_deleted = [this] { update_disk_status_soon(); },
  });
  wal_loop_->stop_on_deletion(*deletion_detector_);
  space_reclaimer_ = std::make_unique<SpaceReclaimer>(SpaceReclaimer::Ports{
      .config = options_.config,
      .env = options_.env,
      .log = *wal_loop_,
      .database_grows = [this] { return backend()->commit_loop().room_left().grows; },
      .snapshot_soon = [this] { apply_loop_->post([this](ApplyLoop&) { snapshotter_->hurry(); }); },
      .purge = [this](std::size_t keep) { return snapshotter_->purge(keep); },
  });
  disk_monitor_ = std::make_unique<DiskMonitor>(DiskMonitor::Ports{
      .config = options_.config,
      .logger = options_.logger,
      .member = state_,
      .files = [this] { return local_disk_state(); },
      .voters =
          [this] {
            std::vector<raft::NodeId> voters = facts()->membership.conf_state().voters;
            const std::size_t count = voters.size();
            std::erase_if(voters, [this](raft::NodeId id) { return id != state_.member_id && !peers().active_since(id); });
            return DiskMonitor::Voters{count, std::move(voters)};
          },
      .report_to_peers = [this](DiskSpace room) { peers().report_disk_space(room); },
      .hand_over = [this] { cluster().move_leader(raft::kNone, options_.clock.now() + options_.config.election_timeout, [](const base::Result<>&) {}); },
      .on_change = [this](DiskStatus room) { return options_.on_room ? options_.on_room(room) : void(); },
  });
}

LocalDiskState Member::local_disk_state() const {
  return {.wal = std::max(wal_loop_->room(), space_reclaimer_->wal_disk_full() ? DiskSpace::kDiskFull : DiskSpace::kEnough),
          .database = backend()->commit_loop().room_left(),
          .data_disk_full = space_reclaimer_->data_disk_full(),
          .lacks_inodes = space_reclaimer_->lacks_inodes(),
          .apply_waits = apply_loop_->waits_for_commit(),
          .snapshot_does_not_fit = snapshot_installer_->lacks_room(),
          .files_deleted = deletion_detector_->detected()};
}

void Member::on_peer_disk_space(raft::NodeId from, DiskSpace room) {
  disk_monitor_->on_peer_report(from, room, options_.clock.now());
  update_disk_status_soon();
}

void Member::update_disk_status_soon() {
  tasks_.post([this] { disk_monitor_->update(options_.clock.now()); });
}

std::shared_ptr<AppliedState> Member::use(std::shared_ptr<AppliedState> state) {
  backend::CommitLoop& commits = state->backend->commit_loop();
  // The state outlives its commit loop, so these functions refer to it.
  AppliedState& it = *state;
  commits.set_listener({
      .on_commit =
          [this, &it](const backend::Commit& commit) {
            commit_report_.committed(it, commit);
            apply_loop_->wake();
          },
      .on_space = [this](bool) { update_disk_status_soon(); },
      .on_generation = [this](std::uint64_t) { apply_loop_->post([](ApplyLoop& loop) { loop.publish_due(); }); },
      .on_corruption = [this](const base::Error& error) { failure_.note_failed_read(error); },
  });
  backend::CopyPace pace = options_.copy_pace;
  pace.log_is_slow = [this, log = LogPace()]() mutable { return log.is_slow(wal_loop_->present_sync()); };
  commits.set_copy_pace(std::move(pace));
  commits.set_reserve({.least_bytes = options_.reserve_bytes,
                       .coming_bytes = [this] { return cluster().coming_bytes(); },
                       .must_wait = [this] { return space_reclaimer_->wal_has_priority(); }});
  it.store.hash_compactions_if([this, &it] { return compaction_needs_hash(it); });
  commit_report_.begin(it);
  lessor_.use(it.lessor);
  committer_.use({state, it.backend.get()});
  return present_.replace(std::move(state));
}

// A leader of etcd may compare the hashes of compactions, and would skip a member without them silently.
bool Member::compaction_needs_hash(const AppliedState& state) {
  if (options_.config.feature_gates.compact_hash_check) return true;
  for (const auto& [id, member] : state.membership.members())
    if (id != state_.member_id && peers().may_be_etcd(id)) return true;
  const mvcc::RangeSize size = state.store.applied_index().size(mvcc::KeyRange::all(), state.store.revision());
  return size.keys < options_.large.store.keys && size.framed_bytes < options_.large.store.framed_bytes;
}

void Member::assemble_snapshot_installer() {
  snapshot_installer_ = std::make_unique<SnapshotInstaller>(SnapshotInstaller::Ports{
      .config = options_.config,
      .env = options_.env,
      .clock = options_.clock,
      .logger = options_.logger,
      .metrics = *metrics_,
      .member = state_,
      .present = present_,
      .committer = committer_,
      .state_options =
          [this] {
            return AppliedStateOptions{.config = options_.config,
                                       .env = options_.env,
                                       .clock = options_.clock,
                                       .logger = options_.logger,
                                       .cluster_id = boot_.cluster_id,
                                       .member_id = boot_.member_id,
                                       .views = views_,
                                       .lessor = lessor_,
                                       .observer = event_log_.get(),
                                       .threads = options_.threads};
          },
      .offer_to_raft =
          [this](raft::Message message, SnapshotInstaller::Decided decided) {
            raft_loop_->offer_snapshot(std::move(message), std::move(decided));
          },
      .retry_later =
          [this](std::move_only_function<void()> what) {
            tasks_.post([this, what = std::move(what)]() mutable { tasks_.run_later(kOwnRetryPause, std::move(what)); });
          },
      .install = [this](std::shared_ptr<AppliedState> next) { apply_loop_->install(std::move(next)); },
      .dispose = [this](std::shared_ptr<void> large) { dispose(std::move(large)); },
  });
}

void Member::dispose(std::shared_ptr<const void> large) {
  if (options_.run_slowly) options_.run_slowly([large = std::move(large)] {});
}

void Member::send_snapshot(std::function<void(base::Result<OutgoingSnapshot>)> begun) {
  storage().commit([this, begun = std::move(begun)](base::Result<std::shared_ptr<const backend::Database>> database) {
    auto source = database ? exchange::Export::begin(*std::move(database)) : database.error();
    auto snapshot = source ? OutgoingSnapshot::of(*std::move(source)) : base::Result<OutgoingSnapshot>(source.error());
    if (database && !snapshot) failure_.note_failed_read(snapshot.error());
    begun(std::move(snapshot));
  });
}

void Member::assemble_primary_lessor() {
  const config::Config& config = options_.config;
  PrimaryLessor::Ports ports{
      .lessor = lessor_,
      .member = state_,
      .clock = options_.clock,
      .logger = options_.logger,
      .metrics = *metrics_,
      .propose =
          [this](std::uint64_t term, RequestField field, std::string_view request, PrimaryLessor::Proposed done) {
            proposer_->propose_own(term, field, request, std::move(done), tasks_);
          },
      .confirm_leadership =
          [this](std::move_only_function<void(base::Result<>)> done) {
            read_indexer_->request(std::move(done), tasks_, options_.clock.now() + options_.config.request_timeout(), ReadIndexer::Until::kConfirmed);
          },
      .when_applied =
          [this](std::move_only_function<void(base::Result<>)> then) {
            const std::uint64_t index = state_.committed.load(std::memory_order_acquire);
            if (index <= state_.applied.load(std::memory_order_acquire)) return then({});
            apply_loop_->post([this, index, deadline = options_.clock.now() + kApplyWait, then = std::move(then)](ApplyLoop& loop) mutable {
              loop.when_applied(index, deadline, [this, then = std::move(then)](base::Result<> applied) mutable {
                tasks_.post([then = std::move(then), applied = std::move(applied)]() mutable { then(std::move(applied)); });
              });
            });
          },
      .renew_at_leader =
          [this](lease::LeaseId id, Done<std::int64_t> done) {
            peers().renew_lease(state_.leader, id, [this, done = std::move(done)](base::Result<std::int64_t> ttl) mutable {
              tasks_.post([done = std::move(done), ttl = std::move(ttl)]() mutable { done(std::move(ttl)); });
            });
          },
  };
  primary_lessor_ = std::make_unique<PrimaryLessor>(
      std::move(ports), PrimaryLessor::Options{config.election_timeout, config.request_timeout(), config.feature_gates.fast_lease_keep_alive});
}

bool Member::step_raft() { return !failure_.failed() && raft_loop_->step(); }

bool Member::step_apply(ApplyLoop::Entries entries) {
  if (failure_.failed()) return false;
  const bool did = apply_loop_->step(entries);
  snapshotter_->snapshot_if_due(apply_loop_->applied_index(), apply_loop_->applied_term(), apply_loop_->state().membership);
  if (did && (!apply_loop_->state().backend.commit_loop().room_left().grows || wal_loop_->room() != DiskSpace::kEnough)) update_disk_status_soon();
  return did;
}

bool Member::step_tasks() { return tasks_.step(); }

bool Member::step_core() {
  bool did = step_raft();
  did |= step_apply();
  did |= step_tasks();
  return did;
}

void Member::renew_lease_for_peer(lease::LeaseId id, Done<std::int64_t> done) {
  tasks_.post([this, id, arrived = options_.clock.now(), done = std::move(done)]() mutable {
    primary_lessor_->renew_for_peer(id, arrived, std::move(done));
  });
}

void Member::time_to_live_for_peer(const etcdserverpb::LeaseTimeToLiveRequest& request, Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  tasks_.post([this, request, done = std::move(done)]() mutable {
    primary_lessor_->when_primary([this, request, done = std::move(done)](const base::Result<>& primary) mutable {
      if (!primary) return done(primary.error());
      auto response = primary_lessor_->time_to_live(request.id());
      if (response && request.keys())
        for (auto keys = lessor()->keys(request.id()); base::Bytes& key : keys) response->add_keys(std::move(key));
      done(std::move(response));
    });
  });
}

void Member::tick() {
  const base::Instant now = options_.clock.now();
  raft_loop_->tick();
  wal_loop_->tick(now);
  wal_loop_->try_again();
  tasks_.post([this, now] { run_due(now); });
  apply_loop_->tick(now);
}

void Member::run_due(base::Instant now) {
  last_turn_.store(now.time_since_epoch().count(), std::memory_order_relaxed);
  tasks_.run_due(now);
  timeouts_->answer(proposer_->tick(now));
  primary_lessor_->tick(now);
  version_monitor_->tick(now);
  disk_monitor_->update(now);
  promise_keeper_->look(facts());
  compact_history();
  if (quota_keeper_) quota_keeper_->tick(now);
  const auto database = backend();
  const bool busy = apply_loop_->long_entry_runs() || database->commit_loop().makes_headway(now);
  commit_watch_->watch_commits(now, apply_loop_->frozen_index(), database->committed_index(), busy);
}

void Member::compact_history() {
  if (!auto_compactor_) return;
  const auto revision = auto_compactor_->step(options_.clock.now(), views().revision(), state_.is_leader());
  if (!revision) return;
  etcdserverpb::CompactionRequest request;
  request.set_revision(*revision);
  proposer_->propose_own(
      0, RequestField::kCompaction, request.SerializeAsString(),
      [this](base::Result<ResponseMessage> applied) {
        auto_compactor_->finished(options_.clock.now(), views().revision(), applied ? base::Result<>() : applied.error());
      },
      tasks_);
}

void Member::stop() {
  snapshot_installer_->cancel();
  raft_loop_->stop();
  tasks_.post([this, ended = proposer_->stop()]() mutable {
    for (auto& write : ended) tasks_.answers().answer(std::move(write.waiter), base::Error(Errc::kStopped));
  });
}

void Member::close() {
  const auto done = [this](const auto& result, std::string_view what) {
    if (!result) failure_.report(what, result.error());
    return result.has_value();
  };
  while (!failure_.failed()) {
    bool did = step_core();
    const auto logged = wal_loop_->step();
    if (!done(logged, "write-ahead log failed")) return;
    did |= *logged;
    did |= backend()->freeze();
    const auto committed = committer_.step();
    if (!done(committed, "database commit failed")) return;
    if (!did && !*committed) break;
  }
  // The data directory may already hold restored files.
  if (deletion_detector_->detected()) return;
  if (!failure_.failed()) done(wal_loop_->log().close(), "write-ahead log failed");
  // The page cache would hide from the next start what the scrub has found on the disk.
  if (!failure_.failed() && !state_.damaged) backend()->note_clean_stop();
}

void Member::purge(std::size_t segments) { snapshotter_->purge(segments == 0 ? 0 : std::max(segments, holds_->segments_to_keep())); }

}  // namespace etcdpp::server
