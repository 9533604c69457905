#include <etcdpp/server/server.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <future>
#include <iterator>
#include <mutex>
#include <thread>

#include <fmt/format.h>

#include <etcdpp/api/audit/auditor.h>
#include <etcdpp/api/auth/auth_service.h>
#include <etcdpp/api/call/gate.h>
#include <etcdpp/api/call/interceptors.h>
#include <etcdpp/api/call/request_log.h>
#include <etcdpp/api/cluster/cluster_service.h>
#include <etcdpp/api/concurrency/concurrency_service.h>
#include <etcdpp/api/http/endpoints.h>
#include <etcdpp/api/http/metrics_page.h>
#include <etcdpp/api/kv/kv_service.h>
#include <etcdpp/api/lease/lease_service.h>
#include <etcdpp/api/maintenance/health_service.h>
#include <etcdpp/api/maintenance/maintenance_service.h>
#include <etcdpp/api/maintenance/repair_service.h>
#include <etcdpp/api/maintenance/usage_service.h>
#include <etcdpp/api/watch/watch_service.h>
#include <etcdpp/archive/names.h>
#include <etcdpp/base/processors.h>
#include <etcdpp/base/shell_command.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/datadir/retired_files.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/gateway/gateway.h>
#include <etcdpp/member/member.h>
#include <etcdpp/member/ports/key_hasher.h>
#include <etcdpp/member/ports/reader_pool.h>
#include <etcdpp/member_tls/member_tls.h>
#include <etcdpp/member_tls/ports.h>
#include <etcdpp/net/grpc_server.h>
#include <etcdpp/net/http1.h>
#include <etcdpp/net/io_thread.h>
#include <etcdpp/net/listener.h>
#include <etcdpp/peering/initial_check.h>
#include <etcdpp/peering/join/discovery.h>
#include <etcdpp/peering/join/joining.h>
#include <etcdpp/peering/join/new_id.h>
#include <etcdpp/peering/member_changes.h>
#include <etcdpp/peering/peer_endpoints.h>
#include <etcdpp/peering/peer_network.h>
#include <etcdpp/peering/repair_monitor.h>
#include <etcdpp/peering/replacements.h>
#include <etcdpp/peering/restore_guard.h>
#include <etcdpp/peering/donor_search.h>
#include <etcdpp/peering/shadow/shadow.h>
#include <etcdpp/state/divergence.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/tracing/tracer.h>

#include "archive/archiver.h"
#include "diagnostics/diagnostics.h"
#include "early_bootstrap.h"
#include "memory_lock.h"
#include "restarts.h"
#include "root_reset/root_reset.h"
#include "scrub_thread.h"
#include "start_advice.h"
#include "threads.h"
#include "waiting_page.h"

namespace etcdpp::server {

namespace {

/// The time for open calls to finish when the server stops.
constexpr base::Duration kDrainTime = std::chrono::seconds(1);

/// After a leader has handed over, the proposals that followers had sent to it arrive within this time. It passes them on.
constexpr base::Duration kPassOnTime = std::chrono::milliseconds(100);

/// If a client takes nothing of its response for this long, the call ends. Until then, it may delay a compaction.
constexpr base::Duration kNoProgress = std::chrono::seconds(30);

/// How much of the events that all watchers have got stays in memory. Watchers that begin earlier read the database.
constexpr std::size_t kWatchHistoryBytes = 1u << 20;

/// The least room that the database keeps for a full disk. With the log's two segments, a member fits into 160 MB.
constexpr std::uint64_t kReserveBytes = 12u << 20;

/// A start that cannot read a file tries again after this time, before it gives the file up.
constexpr base::Duration kReadOutage = std::chrono::seconds(5);

/// As etcd, this only warns. What the member creates in the directory is private in any case.
void check_permissions(const std::string& data_dir, base::Logger& logger) {
  using std::filesystem::perms;
  std::error_code failed;
  const perms mode = std::filesystem::status(data_dir, failed).permissions();
  if (failed || (mode & (perms::group_all | perms::others_all)) == perms::none) return;
  logger.warn("check file permission", {{"error", "other users have access to the data directory; run: " + base::ShellCommand("chmod").word("700").path(data_dir).text()}});
}

net::Limits limits_of(const config::Config& config) {
  net::Limits limits;
  limits.max_receive_message = effective_max_request_bytes(config.max_request_bytes) + 512 * 1024;
  limits.max_http1_body = gateway::Gateway::max_body(limits.max_receive_message);
  limits.write_timeout = kNoProgress;
  limits.max_concurrent_streams = config.max_concurrent_streams;
  limits.keepalive_min_time = config.grpc_keepalive_min_time;
  // A port of etcd with TLS has gRPC's rules for pings only if it serves nothing but gRPC.
  limits.keepalive_rules_with_tls = !config.listen_client_http_urls.empty();
  // As in etcd, 0 for either leaves gRPC's own settings, which ping after two hours. gRPC never pings within a second.
  if (config.grpc_keepalive_interval > base::Duration::zero() && config.grpc_keepalive_timeout > base::Duration::zero()) {
    limits.keepalive_interval = std::max<base::Duration>(config.grpc_keepalive_interval, std::chrono::seconds(1));
    limits.keepalive_timeout = config.grpc_keepalive_timeout;
  }
  limits.reuse_port = config.socket_reuse_port;
  limits.connection_window = 4u << 20;  // for the largest message in one round trip; the streams' windows bound the memory
  return limits;
}

}  // namespace

/// The parts of the server, in the order of their dependencies. They are destroyed in reverse order.
class Server::Running {
 public:
  Running(const config::Config& config, const base::Clock& clock, base::Logger& logger)
      : config_(config), logger_(logger), gateway_(grpc_, limits_of(config).max_receive_message), io_(std::min(base::usable_processors(), 8u), clock),
        core_(1, clock, "core", Core::kSpareThreads), health_(logger) {}
  ~Running() { stop(); }

  base::Result<> start(Options options);
  void stop();
  base::Instant last_turn() const { return member_->last_turn(); }
  std::uint64_t progress() const {
    // Without progress, the service manager would end the start before the promotion.
    if (replacements_ && replacements_->in_progress() && member_->state().published) return static_cast<std::uint64_t>(last_turn().time_since_epoch().count());
    return member_->state().applied + (network_ ? network_->most_received_bytes() : 0);
  }

 private:
  /// Logs etcd's name for the step of the start that has failed. The caller of start() logs the reason.
  template <typename T>
  base::Result<T> step(std::string_view failed, base::Result<T> result) {
    if (!result) logger_.warn(failed);
    return result;
  }
  base::Result<> open_audit_log(const base::Clock& clock);
  base::Result<> bind_listeners();
  base::Result<> open_member(Options& options, bool is_new);
  /// Opens the member. If its files are damaged, it repairs them first. If it needs a new id, it stays null.
  base::Result<> open_or_repair(const Options& options, const Member::Options& member);
  /// While it waits, the client ports tell `etcdppctl status` why.
  base::Result<std::vector<MemberRecord>> await_donor(const RepairOptions& options, const RepairPlan& plan);
  base::Result<> guard_restore(const Options& options);
  void add_services(std::uint64_t seed);
  /// Adds what finds damage, rollbacks and differences, and what acts on them.
  void add_repairs(base::Env& env, bool existed);
  void report_damage(scrub::Part part, const base::Error& damage);
  void add_archive(base::Env& env, std::optional<Archiver::Target> target);
  /// The data of this member are wrong. Its clients shall go on elsewhere.
  void turn_away(base::Env& env);
  /// The same after a start, if the data were found wrong before.
  base::Result<> recall_divergence(base::Env& env, bool existed);
  /// If this member leads, somebody else should do so before it stops. Otherwise the others would wait for an election timeout.
  void hand_over();
  void serve();
  void announce_ready();
  /// Announces the readiness that serve() has held back until the member's promotion.
  void finish_replacement();

  const config::Config& config_;
  std::optional<config::Config> discovered_config_;  // the same, with the members that were found
  base::Logger& logger_;
  MemberTls tls_;
  std::optional<tracing::Tracer> tracer_;  // empty without --enable-distributed-tracing
  std::unique_ptr<audit::Log> audit_log_;  // null without --audit-log
  std::unique_ptr<Auditor> auditor_;
  net::GrpcServer grpc_;
  gateway::Gateway gateway_;
  net::HttpServer http_;
  net::HttpServer monitoring_;
  ClientVersions client_versions_;
  net::IoThreads io_;
  net::IoThreads core_;  // for the other members and the ticks
  std::optional<net::IoThreads> monitoring_io_;  // for --listen-metrics-urls, because a thread of io_ may be stuck in an fsync
  std::unique_ptr<Keyring> keyring_;
  std::unique_ptr<PeerNetwork> network_;  // null if the members exchange their messages in memory
  std::unique_ptr<Member> member_;
  std::optional<RepairMonitor> repairs_;
  std::optional<RestoreGuard> restore_guard_;  // empty unless the member was restored in place
  std::unique_ptr<Shadow> shadow_;             // null without --shadow
  std::unique_ptr<MemberChanges> changes_;
  ReaderPool readers_;
  std::unique_ptr<KeyHasher> hasher_;
  std::unique_ptr<Gate> gate_;
  HealthService health_;
  std::unique_ptr<KvService> kv_;
  std::unique_ptr<LeaseService> lease_;
  std::unique_ptr<WatchService> watch_;
  std::unique_ptr<ClusterService> cluster_;
  std::unique_ptr<AuthService> auth_;
  std::unique_ptr<MaintenanceService> maintenance_;
  std::unique_ptr<ConcurrencyService> concurrency_;
  std::optional<UsageService> usage_;
  std::unique_ptr<GrpcMetrics> grpc_metrics_;
  std::unique_ptr<MetricsPage> metrics_page_;
  std::optional<Diagnostics> diagnostics_;
  std::optional<Timelines> timelines_;
  std::unique_ptr<Archiver> archiver_;  // null without --wal-archive
  std::optional<Replacements> replacements_;     // empty without a network
  std::optional<RepairService> repair_service_;  // the same
  std::optional<ScrubThread> scrub_;             // empty if --scrub-interval is 0
  std::unique_ptr<Threads> threads_;
  std::optional<RootReset> root_reset_;
  std::mutex listeners_mutex_;  // guards listeners_ after the start
  std::vector<std::unique_ptr<net::Listener>> listeners_;
  std::vector<std::unique_ptr<net::Listener>> monitoring_listeners_;
  std::atomic<bool> stopped_{false};
  bool ready_after_promotion_ = false;  // guarded by listeners_mutex_
  std::function<void()> on_serving_;
};

base::Result<> Server::Running::open_audit_log(const base::Clock& clock) {
  if (config_.audit_log.empty()) return {};
  auto opened = audit::Log::open(config_.audit_log, clock, logger_);
  if (!opened) {
    const std::string step = config::next_step_for_writing(opened.error().code, base::parent_directory(config_.audit_log));
    return base::Error(opened.error().code, "--audit-log " + config_.audit_log + " cannot be opened").with_next_step(step.empty() ? "correct that flag" : step);
  }
  audit_log_ = std::move(*opened);
  auditor_ = std::make_unique<Auditor>(*audit_log_, clock);
  return {};
}

base::Result<> Server::Running::bind_listeners() {
  const net::Limits limits = limits_of(config_);
  const bool split = !config_.listen_client_http_urls.empty();
  const auto open = [&](const std::vector<config::Url>& urls, net::Protocols protocols, bool check_address, net::IoThreads& threads, auto& listeners) -> base::Result<> {
    for (const Port& port : ports_of(urls, tls_.clients, check_address)) {
      ETCDPP_ASSIGN(auto listener, net::Listener::open(port.url, threads, protocols, limits, logger_, port.security));
      listeners.push_back(std::move(listener));
    }
    return {};
  };
  ETCDPP_TRY(open(config_.listen_client_urls, {&grpc_, split ? nullptr : &http_}, false, io_, listeners_));
  ETCDPP_TRY(open(config_.listen_client_http_urls, {nullptr, &http_}, false, io_, listeners_));
  if (!monitoring_io_) return {};
  return open(config_.listen_metrics_urls, {nullptr, &monitoring_}, !config_.client_tls.skip_client_san_verification, *monitoring_io_, monitoring_listeners_);
}

base::Result<> Server::Running::start(Options options) {
  on_serving_ = std::move(options.on_serving);
  logger_.info("configuring client listeners", {{"listen-client-urls", config::url_texts(config_.listen_client_urls)}});
  ETCDPP_TRY(undo_early_bootstrap(options));
  const std::optional<repair::Finding> retired = find_retired_files(config_, options.env);
  if (retired) options.finding = encode_finding(*retired);
  bool existed = retired || has_member(config_, options.env);
  config::log_settings(config_, existed, logger_, options.release);
  check_permissions(config_.effective_data_dir(), logger_);
  ETCDPP_ASSIGN(keyring_, step("failed to create token provider", Keyring::open(config_, options.env, options.clock, logger_)));
  ETCDPP_TRY(open_audit_log(options.clock));
  std::optional<Archiver::Target> archive;
  if (!config_.wal_archive.empty()) {
    ETCDPP_ASSIGN(archive, Archiver::Target::open(config_, options.env, options.clock, logger_));
  }
  ETCDPP_ASSIGN(tls_.clients, step("listener failed", load_client_tls(config_, options.env, logger_)));
  if (!config_.listen_metrics_urls.empty()) monitoring_io_.emplace(1U, options.clock, "metrics");
  ETCDPP_TRY(step("listener failed", bind_listeners()));
  if (config_.memory_mlock) ETCDPP_TRY(lock_memory());
  const std::function<void()> on_removed = options.on_removed;
  const auto on_peer_port = options.on_peer_port;
  const std::uint64_t seed = options.seed;
  base::Env& env = options.env;
  if (!existed && options.on_waiting) options.on_waiting("the other members of the cluster");
  ETCDPP_TRY(open_member(options, !existed));
  if (!member_) {
    // Its files were set aside, and it begins again with an empty directory.
    existed = false;
    network_.reset();
    if (options.on_waiting) options.on_waiting("a new id");
    ETCDPP_TRY(open_member(options, true));
  }
  ETCDPP_ASSERT(member_ != nullptr, "a new directory has nothing to set aside");
  ETCDPP_TRY(recall_divergence(env, existed));
  if (config_.feature_gates.initial_corrupt_check && existed && network_ && !member_->state().refilling && !member_->state().shadow) ETCDPP_TRY(compare_with_others(*member_, tls_.peers));
  repairs_.emplace(RepairMonitor::Ports{*member_, env, tls_.peers, restart_in_order(options), [this] { return network_ ? network_->most_received_bytes() : 0; }});
  if (network_) repairs_->add_endpoint(network_->http());
  if (config_.shadow && network_) {
    shadow_ = std::make_unique<Shadow>(*member_, *network_, env, [this, &env] { turn_away(env); });
    network_->filter_messages([this](const raft::Message& message) { return shadow_->admits(message); });
  }
  ETCDPP_TRY(guard_restore(options));
  add_services(seed);
  metrics_page_->add([release = options.release](Families& families) {
    families.gauge("etcdpp_build_info", "Always 1. The label is the release of etcdpp that this member runs.", 1, {{"version", release}});
  });
  add_repairs(env, existed);
  add_archive(env, std::move(archive));
  threads_ = std::make_unique<Threads>(*member_, io_, core_, *watch_, readers_, *diagnostics_, archiver_.get(), [this, &env] { renew_self_signed(config_, env, logger_); });
  if (on_peer_port) on_peer_port({*member_, [this] { threads_->core().wake(); }});
  if (network_)
    network_->start(*member_, *hasher_, {.on_messages = [this] { threads_->core().heard_peers(); }, .on_removed = on_removed, .on_diverged = [this, &env] { turn_away(env); },
                                         .on_corruption = [this](const base::Error& error) { report_damage(scrub::Part::kDatabase, error); },
                                         .on_restored_peer = restart_to_join(options)});
  if (options.on_waiting) options.on_waiting("a majority of the cluster");
  // A refill may take long, and a probe must not end it. gRPC still waits, so that clients choose another member.
  std::vector<std::string_view> early = {kEarlyMetrics};
  if (member_->state().refilling) early = {"/metrics", "/livez", "/readyz", "/health"};
  for (const auto& listener : listeners_) listener->start_for(early);
  threads_->start();
  if (monitoring_io_) monitoring_io_->start();
  repairs_->start();
  if (shadow_) ETCDPP_TRY(shadow_->start());
  if (const auto started = scrub_ ? scrub_->start() : base::Result<>(); !started)
    logger_.error("failed to start the scrub; raise the limit on threads, and restart the member", {{"error", started.error().message()}});
  maintenance_->defragment_at_start();
  root_reset_.emplace(member_->basics(), member_->cluster(), member_->storage(), io_[0], audit_log_.get(), keyring_->bcrypt_cost(), threads_->root_requests());
  for (const auto& listener : monitoring_listeners_) {
    listener->start();
    logger_.info("serving metrics", {{"address", listener->address()}});
  }
  logger_.info("now serving peer/client/metrics", {{"local-member-id", base::hex(member_->state().member_id)}});
  threads_->core().wake();
  return {};
}

base::Result<> Server::Running::open_member(Options& options, bool is_new) {
  std::optional<Joining> joining;
  if (is_new) options.finding.clear();
  const config::Discovery& discovery = config_.discovery;
  if (is_new && (!discovery.endpoints.empty() || !discovery.srv.empty())) {
    ETCDPP_ASSIGN(DiscoveredCluster found,
                  step("discovery failed", discovery.srv.empty() ? discover_by_registry(config_, options.clock, logger_) : discover_by_dns(config_, logger_)));
    discovered_config_ = config_;
    discovered_config_->initial_cluster = std::move(found.initial_cluster);
    discovered_config_->initial_cluster_token = std::move(found.token);
  }
  const config::Config& config = discovered_config_ ? *discovered_config_ : config_;
  if (!options.peers) {
    ETCDPP_ASSIGN(tls_.peers, step("listener failed", load_peer_tls(config, is_new && !discovery.srv.empty(), options.env, logger_)));
    network_ = std::make_unique<PeerNetwork>(config_, tls_.peers, core_, options.clock, logger_);
    // Members that start together ask each other. At a port that is bound and not served yet, they would wait in vain.
    if (is_new && may_ask_for_new_id(config, options.env)) {
      ETCDPP_ASSIGN(joining, ask_for_new_id(config, options.env, tls_.peers, options.clock, logger_));
    }
    if (is_new && !joining) {
      ETCDPP_ASSIGN(joining, step("discovery failed", ask_cluster(config, tls_.peers, options.clock, logger_)));
    }
    ETCDPP_TRY(step("listener failed", network_->bind()));
    if (joining) network_->add_members(joining->others);
  }
  const Member::Options member{
      .config = config,
      .env = options.env,
      .clock = options.clock,
      .logger = logger_,
      .peers = network_ ? network_.get() : options.peers,
      .joining = std::move(joining),
      .seed = options.seed,
      .on_failure = restart_or_fail(options),
      .wake_core = [this] { if (threads_) threads_->core().wake(); },
      .on_ready = [this] { serve(); },
      .on_removed = options.on_removed,
      .event_log = {.history_bytes = kWatchHistoryBytes},
      .run_slowly = [this](std::move_only_function<void()> what) { static_cast<void>(readers_.run(std::move(what))); },
      .threads = true,
      .logins = keyring_.get(),
      .reserve_bytes = kReserveBytes,
      .on_room =
          [this](DiskStatus room) {
            health_.set_room(room.ready());
            if (room.stalled()) watch_->end_streams(base::Error(room.local_refusal()));
          },
      .on_corruption =
          [this](const base::Error& error) {
            if (!repairs_->database_is_corrupt()) report_damage(scrub::Part::kDatabase, error);
          },
  };
  ETCDPP_TRY(open_or_repair(options, member));
  if (member_ && network_) {
    std::vector<MemberRecord> others = member_->promised_members();
    std::erase_if(others, [this](const MemberRecord& other) { return other.id == member_->state().member_id || other.peer_urls.empty(); });
    network_->add_members(others);
  }
  return {};
}

base::Result<> Server::Running::open_or_repair(const Options& options, const Member::Options& member) {
  const RepairOptions repairing{member.config, options.env, options.clock, logger_};
  bool retired = false;
  const auto follow = [&](RepairPlan plan) -> base::Result<> {
    remember_loss(repairing, plan);
    switch (plan.decision.action) {
      case repair::Action::kNone:
      case repair::Action::kRefuse: return plan.refusal;
      case repair::Action::kNewId:
        if (!network_ || member.joining) return plan.refusal;
        ETCDPP_TRY(retire_id(options.env, member.config, plan.promises.cluster_id, plan.promises.member_id));
        retired = true;
        break;
      case repair::Action::kReplay:
      case repair::Action::kRewriteLog: break;
      case repair::Action::kRefill:
        if (!network_) break;
        if (options.on_waiting) options.on_waiting("a sound member that refills this one");
        ETCDPP_ASSIGN(plan.promises.members, await_donor(repairing, plan));
    }
    if (options.on_repair) options.on_repair();
    return carry_out(repairing, plan);
  };
  // Opening verifies the whole database from the disk, so damage there counts only if it is found again.
  if (const auto finding = decode_finding(options.finding); finding && finding->kind != repair::Finding::Kind::kDatabase) {
    RepairPlan plan = plan_repair(repairing, *finding);
    if (plan.decision.action == repair::Action::kRefuse && finding->kind == repair::Finding::Kind::kRequested)
      logger_.error("this member cannot be refilled, and runs on", {{"error", plan.refusal.details()}});
    else if (plan.decision.action != repair::Action::kNone)
      ETCDPP_TRY(follow(std::move(plan)));
  }
  // A repair from the member's own files may reveal more damage.
  bool waited = false;
  for (std::size_t repairs = 0; !retired;) {
    auto opened = Member::open(member);
    if (opened) {
      member_ = std::move(*opened);
      return {};
    }
    RepairPlan plan = plan_repair(repairing, opened.error());
    // Without an action, the files can be read. The error may then be that of an fsync, which is never repeated.
    const bool may_be_outage = base::storage_fault(opened.error()) == base::StorageFault::kUnreadable && plan.decision.action != repair::Action::kNone;
    if (may_be_outage && !std::exchange(waited, true)) {
      logger_.warn("a file cannot be read; trying again before it counts as damaged", {{"error", opened.error().message()}});
      std::this_thread::sleep_for(kReadOutage);
      continue;
    }
    if (repairs++ == repair::kMethods.size()) return opened.error();
    ETCDPP_TRY(follow(std::move(plan)));
  }
  return {};
}

base::Result<std::vector<MemberRecord>> Server::Running::await_donor(const RepairOptions& options, const RepairPlan& plan) {
  std::optional<WaitingPage> page;
  auto members = wait_for_donor(options, plan, tls_.peers, [&] {
    listeners_.clear();
    monitoring_listeners_.clear();
    page.emplace(options, plan, ports_of(config_.listen_client_urls, tls_.clients, false), limits_of(config_));
  });
  if (!page) return members;
  page.reset();
  ETCDPP_TRY(bind_listeners());
  return members;
}

base::Result<> Server::Running::guard_restore(const Options& options) {
  // Only restored files open with a known loss that no floor covers.
  const repair::KnownLoss loss(options.env, config_.effective_data_dir(), config_.wal_dir);
  if (auto checked = loss.check(member_->state().refilling); checked || !network_) return checked;
  restore_guard_.emplace(RestoreGuard::Ports{*member_, loss, tls_.peers, restart_in_order(options)});
  network_->filter_messages([this](const raft::Message& message) { return restore_guard_->admits(message); });
  return restore_guard_->start();
}

void Server::Running::report_damage(scrub::Part part, const base::Error& damage) {
  if (member_->deletion_detector().check()) return;
  using Kind = repair::Finding::Kind;
  const auto reported = repairs_->report({part == scrub::Part::kLog ? Kind::kLog : Kind::kDatabase, damage.message()});
  if (!reported) logger_.error("this member runs on with damaged files; save a snapshot now", {{"error", reported.error().message()}});
}

void Server::Running::add_repairs(base::Env& env, bool existed) {
  if (config_.scrub_interval > base::Duration{}) {
    scrub_.emplace(*member_, env, [this](scrub::Part part, const base::Error& damage) { report_damage(part, damage); }, [this] { repairs_->withdraw_log_damage(); });
    metrics_page_->add([this](Families& families) { scrub_->collect(families); });
  }
  metrics_page_->add([this](Families& families) {
    families.gauge("etcdpp_repair_needs_donor", "1 while the database is corrupt, and this member cannot rebuild it from its own WAL.",
                   repairs_->database_state().needs_donor.value_or(false));
    families.gauge("etcdpp_compaction_waiting", "1 while corruption holds up a compaction, so that the database grows.", member_->compaction_waits());
  });
  if (shadow_) metrics_page_->add([this](Families& families) { shadow_->collect(families); });
  if (!network_) return;
  replacements_.emplace(member_->basics(), member_->cluster(), env, *network_, core_[0], *changes_, [this] { finish_replacement(); });
  metrics_page_->add([this](Families& families) {
    families.gauge("etcdpp_replacement_in_progress", "1 while this member, under a new id, waits for its promotion.", replacements_->in_progress());
  });
  network_->guard_against_rollback(*member_, existed);
}

void Server::Running::add_archive(base::Env& env, std::optional<Archiver::Target> target) {
  timelines_.emplace(member_->basics(), member_->cluster(), env, tls_.peers);
  if (network_) timelines_->add_endpoint(network_->http(), readers_);
  if (!target) return;
  archiver_ = std::make_unique<Archiver>(*member_, *timelines_, shadow_.get(), env, *std::move(target));
  metrics_page_->add([this](Families& families) {
    archiver_->collect(families);
    const auto timeline = timelines_->known();
    families.gauge("etcdpp_archive_timeline_info", "Always 1. The label is the timeline that this member archives to, or empty until it has one.", 1,
                   {{"timeline", timeline ? archive::id_of(*timeline) : std::string()}});
  });
}

void Server::Running::add_services(std::uint64_t seed) {
  const Basics basics = member_->basics();
  const Cluster cluster = member_->cluster();
  const Storage storage = member_->storage();
  gate_ = std::make_unique<Gate>(grpc_, basics, cluster, storage, *keyring_);
  gate_->set_witness(auditor_.get());
  kv_ = std::make_unique<KvService>(basics, cluster, *gate_, storage, readers_);
  lease_ = std::make_unique<LeaseService>(basics, cluster, *gate_, storage, member_->lessors(), readers_);
  watch_ = std::make_unique<WatchService>(basics, cluster, *gate_, storage, seed + 1);
  changes_ = std::make_unique<MemberChanges>(basics, cluster, network_.get());
  hasher_ = std::make_unique<KeyHasher>(basics, storage, readers_);
  cluster_ = std::make_unique<ClusterService>(basics, cluster, *gate_, *changes_);
  auth_ = std::make_unique<AuthService>(basics, cluster, *gate_, storage, *keyring_);
  maintenance_ = std::make_unique<MaintenanceService>(basics, cluster, *gate_, storage, readers_, *hasher_, health_);
  concurrency_ = std::make_unique<ConcurrencyService>(basics, cluster, *gate_, grpc_);
  for (unsigned i = 0; i < io_.size(); ++i) {
    concurrency_->add_thread(io_[i]);
    kv_->add_thread(io_[i]);
    lease_->add_thread(io_[i]);
    watch_->add_thread(io_[i]);
  }
  add_interceptors(grpc_, cluster.state(), client_versions_);
  kv_->add_methods();
  lease_->add_methods();
  watch_->add_methods();
  cluster_->add_methods();
  auth_->add_methods();
  maintenance_->add_methods();
  concurrency_->add_methods();
  health_.add_methods(*gate_);
  usage_.emplace(logger_, io_, member_->lessors(), *watch_).add_methods(*gate_);
  if (network_) {
    repair_service_.emplace(basics, cluster, *gate_, storage, *hasher_, *network_, *repairs_);
    repair_service_->add_methods();
  }
  grpc_metrics_ = std::make_unique<GrpcMetrics>(grpc_, io_.size());
  // As in etcd, every unary call is logged at level debug.
  grpc_metrics_->slow_after = logger_.enabled(base::LogLevel::kDebug) ? base::Duration(-1) : config_.warning_unary_request_duration;
  grpc_metrics_->on_slow = [this](const net::SlowCall& call) { log_request(call, member_->clock(), logger_); };
  if (config_.enable_distributed_tracing) {
    tracer_.emplace(tracing::Tracer::Options{config_.distributed_tracing_address, config_.distributed_tracing_service_name, config_.distributed_tracing_instance_id,
                                             static_cast<std::uint32_t>(config_.distributed_tracing_sampling_rate)},
                    member_->clock(), logger_);
    grpc_metrics_->on_ended = [this](const net::GrpcCall& call, const net::Status& status) { tracer_->record(call, status); };
  }
  usage_->observe(grpc_, *grpc_metrics_);
  grpc_.set_observer(grpc_metrics_.get());
  metrics_page_ = std::make_unique<MetricsPage>(basics, cluster, storage, *watch_, *grpc_metrics_, client_versions_, network_.get(), tls_, audit_log_.get());
  diagnostics_.emplace(*member_, *watch_);
  metrics_page_->add([this](Families& families) { diagnostics_->collect(families); });
  add_endpoints(http_, basics, cluster, storage, *metrics_page_, readers_);
  gateway_.pass_on_certificates([this](const net::HttpRequest& request) { return certificate_names_caller(request, config_); });
  if (config_.enable_grpc_gateway) gateway_.add_to(http_);
  add_monitoring_endpoints(monitoring_, basics, cluster, storage, *metrics_page_, readers_);
  if (network_)
    add_peer_endpoints(network_->http(), *member_, *hasher_, *changes_, [this](std::string_view token) { return gate_->check_root_token(token); }, shadow_.get());
}

base::Result<> Server::Running::recall_divergence(base::Env& env, bool existed) {
  if (!env.exists(divergence_mark(config_))) return {};
  // The data are new, or the operator has chosen them as those of a new cluster.
  if (!existed || config_.force_new_cluster) return remove_divergence_mark(env, config_, logger_);
  member_->set_diverged();
  health_.give_up(make_error_code(Errc::kDiverged).message());
  log_divergence(config_, member_->facts()->membership, member_->state().member_id, logger_);
  return {};
}

void Server::Running::turn_away(base::Env& env) {
  if (const auto marked = write_divergence_mark(env, config_); !marked)
    logger_.error("failed to mark the data directory as diverged; do not start this member on it again", {{"error", marked.error().message()}});
  health_.give_up(make_error_code(Errc::kDiverged).message());
  log_divergence(config_, member_->facts()->membership, member_->state().member_id, logger_);
  // New calls are refused already. The open ones end with their connections.
  static_cast<void>(readers_.run([this] {
    const std::lock_guard lock(listeners_mutex_);
    for (const auto& listener : listeners_) listener->disconnect();
  }));
}

void Server::Running::hand_over() {
  if (!member_ || !threads_ || !member_->state().is_leader()) return;
  if (member_->facts()->membership.is_last_voter(member_->state().member_id)) return logger_.info("skipped leadership transfer for single voting member cluster");
  const auto over = std::make_shared<std::promise<void>>();
  const std::future<void> moved = over->get_future();
  member_->cluster().move_leader(raft::kNone, member_->clock().now() + config_.election_timeout, [over](const base::Result<>&) { over->set_value(); });
  moved.wait_for(config_.election_timeout);
  std::this_thread::sleep_for(kPassOnTime);
}

void Server::Running::serve() {
  std::lock_guard lock(listeners_mutex_);
  if (stopped_) return;  // the server was stopped before it was ready
  // A rolling restart must not go on to the next member while this one has no vote.
  const bool ready = !(replacements_ && replacements_->in_progress());
  ready_after_promotion_ = !ready;
  if (ready) announce_ready();
  for (const auto& listener : listeners_) {
    listener->start();
    const auto announce = [&](std::string_view message) {
      logger_.info(message, {{"traffic", config_.listen_client_http_urls.empty() ? "grpc+http" : "grpc"}, {"address", listener->address()}});
    };
    const net::ListenerSecurity& security = listener->security();
    if (!security.tls || security.plain_too) announce("serving client traffic insecurely; this is strongly discouraged!");
    if (security.tls) announce("serving client traffic securely");
  }
  if (ready && on_serving_) on_serving_();
}

void Server::Running::announce_ready() {
  logger_.info("ready to serve client requests");
  health_.set_serving(true);
}

void Server::Running::finish_replacement() {
  const std::lock_guard lock(listeners_mutex_);
  if (!std::exchange(ready_after_promotion_, false) || stopped_) return;
  announce_ready();
  if (on_serving_) on_serving_();
}

void Server::Running::stop() {
  if (stopped_.exchange(true)) return;
  logger_.info("closing etcd server", {{"name", config_.name}, {"data-dir", config_.effective_data_dir()}});
  if (repairs_) repairs_->stop();
  if (scrub_) scrub_->stop();
  if (shadow_) shadow_->stop();
  if (restore_guard_) restore_guard_->stop();
  hand_over();
  std::vector<std::unique_ptr<net::Listener>> listeners;
  {
    // serve() may be running in the I/O threads. The mutex must not be held while this waits for them.
    std::lock_guard lock(listeners_mutex_);
    listeners.swap(listeners_);
  }
  std::ranges::move(monitoring_listeners_, std::back_inserter(listeners));
  for (const auto& listener : listeners) listener->drain();
  for (const auto& listener : listeners) listener->stop(kDrainTime);
  listeners.clear();
  gateway_.stop();
  root_reset_.reset();
  if (keyring_) keyring_->stop();
  if (maintenance_) maintenance_->stop();
  // The network waits for a database that is arriving, and its conversion may take minutes.
  if (member_) member_->snapshot_installer().cancel();
  if (network_) network_->stop();
  if (monitoring_io_) monitoring_io_->stop();
  if (threads_) threads_->stop();
  if (monitoring_io_) monitoring_io_->run_remaining();
  if (audit_log_) audit_log_->close();
  logger_.info("closed etcd server", {{"name", config_.name}, {"data-dir", config_.effective_data_dir()}});
}

Server::Server(std::unique_ptr<Running> running) : running_(std::move(running)) {}
Server::~Server() = default;

base::Result<std::unique_ptr<Server>> Server::start(Options options) {
  auto running = std::make_unique<Running>(options.config, options.clock, options.logger);
  const config::Config& config = options.config;
  base::Env& env = options.env;
  if (const auto started = running->start(std::move(options)); !started) return with_next_step(started.error(), config, env);
  return std::unique_ptr<Server>(new Server(std::move(running)));
}

base::Result<std::unique_ptr<Server>> Server::start(const config::Config& config, base::Env& env, const base::Clock& clock, base::Logger& logger,
                                                    std::uint64_t seed, std::function<void(const base::Error&)> on_failure) {
  return start({config, env, clock, logger, seed, std::move(on_failure)});
}

void Server::stop() { running_->stop(); }
base::Instant Server::last_turn() const { return running_->last_turn(); }
std::uint64_t Server::progress() const { return running_->progress(); }

}  // namespace etcdpp::server
