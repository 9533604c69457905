#include <etcdpp/server/server.h>

#include <filesystem>
#include <future>
#include <thread>

#include <etcdpp/base/shell_command.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/datadir/retired_files.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/peering/join/discovery.h>
#include <etcdpp/peering/join/joining.h>
#include <etcdpp/peering/join/new_id.h>

#include "memory_lock.h"
#include "repair_at_start.h"
#include "restarts.h"
#include "start_advice.h"
#include "threads.h"

namespace etcdpp::server {

namespace {

/// After a leader has handed over, the proposals of older followers arrive within this time. It passes them on.
constexpr base::Duration kPassOnTime = std::chrono::milliseconds(100);

/// How much of the events that all watchers have got stays in memory. Watchers that begin earlier read the database.
constexpr std::size_t kWatchHistoryBytes = 1u << 20;

/// The least room that the database keeps for a full disk. With the log's two segments, a member fits into 160 MB.
constexpr std::uint64_t kReserveBytes = 12u << 20;

/// As etcd, this only warns. What the member creates in the directory is private in any case.
void check_permissions(const std::string& data_dir, base::Logger& logger) {
  using std::filesystem::perms;
  std::error_code failed;
  const perms mode = std::filesystem::status(data_dir, failed).permissions();
  if (failed || (mode & (perms::group_all | perms::others_all)) == perms::none) return;
  logger.warn("check file permission", {{"error", "other users have access to the data directory; run: " + base::ShellCommand("chmod").word("700").path(data_dir).text()}});
}

/// The result is null without --audit-log.
base::Result<std::unique_ptr<audit::Log>> open_audit_log(const config::Config& config, const base::Clock& clock, base::Logger& logger) {
  if (config.audit_log.empty()) return std::unique_ptr<audit::Log>();
  auto opened = audit::Log::open(config.audit_log, clock, logger);
  if (opened) return opened;
  const std::string step = config::next_step_for_writing(opened.error().code, base::parent_directory(config.audit_log));
  return base::Error(opened.error().code, "--audit-log " + config.audit_log + " cannot be opened").with_next_step(step.empty() ? "correct that flag" : step);
}

}  // namespace

/// The parts of the server, in the order of their dependencies. They are destroyed in reverse order, after stop() has ended all threads.
class Server::Running {
 public:
  explicit Running(Options options) : options_(std::move(options)) {}
  ~Running() {
    stop();
    threads_.reset();  // the destructors of the other parts may still send to a loop, which wakes nobody now
  }

  base::Result<> start();
  void stop();
  base::Instant last_turn() const { return member_->last_turn(); }
  std::uint64_t progress() const {
    // Without progress, the service manager would end the start before the promotion.
    if (safeguards_->awaits_promotion() && member_->state().published) return static_cast<std::uint64_t>(last_turn().time_since_epoch().count());
    return member_->state().applied + network_->most_received_bytes();
  }

 private:
  /// Logs etcd's name for the step of the start that has failed. The caller of start() logs the reason.
  template <typename T>
  base::Result<T> step(std::string_view failed, base::Result<T> result) {
    if (!result) logger_.warn(failed);
    return result;
  }
  void wait_for(std::string_view what) const { return options_.on_waiting ? options_.on_waiting(what) : void(); }
  /// Finds the cluster if the member is new, binds the peer port, and opens the member. It stays null if it needs a new id.
  base::Result<> open_member(bool is_new);
  Member::Options member_options(const config::Config& config, std::optional<Joining> joining);
  base::Result<> run();
  /// If this member leads, somebody else should do so before it stops. Otherwise the others would wait for an election timeout.
  void hand_over();

  Options options_;
  const config::Config& config_ = options_.config;
  base::Logger& logger_ = options_.logger;
  std::optional<config::Config> discovered_config_;  // the same, with the members that were found
  MemberTls tls_;
  std::unique_ptr<audit::Log> audit_log_;  // calls write to it until they are destroyed with the I/O threads
  ClientPorts ports_{options_};
  net::IoThreads core_{1, options_.clock, "core", Core::kSpareThreads};  // for the other members and the ticks
  ReaderPool readers_;
  std::unique_ptr<Keyring> keyring_;
  std::unique_ptr<PeerNetwork> network_;
  std::unique_ptr<Member> member_;
  std::optional<Safeguards> safeguards_;
  std::optional<Services> services_;
  std::optional<Timelines> timelines_;
  std::unique_ptr<Archiver> archiver_;  // null without --wal-archive
  std::unique_ptr<Threads> threads_;
  std::atomic<bool> stopped_{false};
};

base::Result<> Server::Running::start() {
  if (options_.peers != nullptr) return base::Error(std::make_error_code(std::errc::not_supported), "Server::Options::peers").with_next_step("use --listen-peer-urls");
  base::Env& env = options_.env;
  logger_.info("configuring client listeners", {{"listen-client-urls", config::url_texts(config_.listen_client_urls)}});
  ETCDPP_TRY(undo_early_bootstrap(options_));
  const std::optional<repair::Finding> retired = find_retired_files(config_, env);
  if (retired) options_.finding = encode_finding(*retired);
  bool existed = retired || has_member(config_, env);
  config::log_settings(config_, existed, logger_, options_.release);
  check_permissions(config_.effective_data_dir(), logger_);

  // A wrong setting ends the start before the member is opened, which may take long.
  ETCDPP_ASSIGN(keyring_, step("failed to create token provider", Keyring::open(config_, env, options_.clock, logger_)));
  ETCDPP_ASSIGN(audit_log_, open_audit_log(config_, options_.clock, logger_));
  std::optional<Archiver::Target> archive;
  if (!config_.wal_archive.empty()) {
    ETCDPP_ASSIGN(archive, Archiver::Target::open(config_, env, options_.clock, logger_));
  }
  ETCDPP_ASSIGN(tls_.clients, step("listener failed", load_client_tls(config_, env, logger_)));
  ETCDPP_TRY(step("listener failed", ports_.bind(tls_.clients)));
  if (config_.memory_mlock) ETCDPP_TRY(lock_memory());

  if (!existed) wait_for("the other members of the cluster");
  ETCDPP_TRY(open_member(!existed));
  if (!member_) {
    // Its files were set aside, and it begins again with an empty directory.
    existed = false;
    network_.reset();
    wait_for("a new id");
    ETCDPP_TRY(open_member(true));
  }
  ETCDPP_ASSERT(member_ != nullptr, "a new directory has nothing to set aside");

  ETCDPP_TRY(safeguards_.emplace(Safeguards::Parts{options_, *member_, *network_, core_[0], tls_.peers, ports_, readers_}).open(existed));
  services_.emplace(Services::Parts{options_, *member_, *network_, tls_, ports_, readers_, *keyring_, audit_log_.get(), *safeguards_});
  timelines_.emplace(member_->basics(), member_->cluster(), env, tls_.peers).add_endpoint(network_->http(), readers_);
  if (archive) {
    archiver_ = std::make_unique<Archiver>(*member_, *timelines_, safeguards_->shadow(), env, *std::move(archive));
    services_->metrics_page().add([this](Families& families) { archiver_->collect(families); });
  }
  return run();
}

base::Result<> Server::Running::run() {
  threads_ = std::make_unique<Threads>(*member_, ports_.io, core_, *services_, readers_, archiver_.get(), [this] { renew_self_signed(config_, options_.env, logger_); });
  if (options_.on_peer_port) options_.on_peer_port({*member_, [this] { threads_->core().wake(); }});
  network_->start(*member_, services_->hasher(),
                  {.on_messages = [this] { threads_->core().heard_peers(); },
                   .on_removed = options_.on_removed,
                   .on_diverged = [this] { safeguards_->turn_away(); },
                   .on_corruption = [this](const base::Error& error) { safeguards_->report_damage(scrub::Part::kDatabase, error); }});
  wait_for("a majority of the cluster");
  ports_.start(member_->state().refilling);
  threads_->start();
  ports_.start_monitoring();
  ETCDPP_TRY(safeguards_->start());
  services_->maintenance().defragment_at_start();
  logger_.info("now serving peer/client/metrics", {{"local-member-id", base::hex(member_->state().member_id)}});
  threads_->core().wake();
  return {};
}

void Server::Running::stop() {
  if (stopped_.exchange(true)) return;
  ports_.begin_stop();
  logger_.info("closing etcd server", {{"name", config_.name}, {"data-dir", config_.effective_data_dir()}});
  if (safeguards_) safeguards_->stop();
  if (threads_) hand_over();
  ports_.close();
  if (services_) services_->stop();
  // The network waits for a database that is arriving, and its conversion may take minutes.
  if (member_) member_->snapshot_installer().cancel();
  if (network_) network_->stop();
  if (ports_.monitoring_io) ports_.monitoring_io->stop();
  if (threads_) threads_->stop();
  // Even after a failed start, no job may outlive the member.
  readers_.stop();
  readers_.drop();
  if (ports_.monitoring_io) ports_.monitoring_io->run_remaining();
  if (audit_log_) audit_log_->close();
  logger_.info("closed etcd server", {{"name", config_.name}, {"data-dir", config_.effective_data_dir()}});
}

base::Result<> Server::Running::open_member(bool is_new) {
  const base::Clock& clock = options_.clock;
  if (is_new) options_.finding.clear();
  const config::Discovery& discovery = config_.discovery;
  if (is_new && (!discovery.endpoints.empty() || !discovery.srv.empty())) {
    ETCDPP_ASSIGN(DiscoveredCluster found, step("discovery failed", discovery.srv.empty() ? discover_by_registry(config_, clock, logger_) : discover_by_dns(config_, logger_)));
    discovered_config_ = config_;
    discovered_config_->initial_cluster = std::move(found.initial_cluster);
    discovered_config_->initial_cluster_token = std::move(found.token);
  }
  const config::Config& config = discovered_config_ ? *discovered_config_ : config_;
  ETCDPP_ASSIGN(tls_.peers, step("listener failed", load_peer_tls(config, is_new && !discovery.srv.empty(), options_.env, logger_)));
  network_ = std::make_unique<PeerNetwork>(config_, tls_.peers, core_, clock, logger_);
  // Members that start together ask each other. At a port that is bound and not served yet, they would wait in vain.
  std::optional<Joining> joining;
  if (is_new && may_ask_for_new_id(config, options_.env)) {
    ETCDPP_ASSIGN(joining, ask_for_new_id(config, options_.env, tls_.peers, clock, logger_));
  }
  if (is_new && !joining) {
    ETCDPP_ASSIGN(joining, step("discovery failed", ask_cluster(config, tls_.peers, clock, logger_)));
  }
  ETCDPP_TRY(step("listener failed", network_->bind()));
  if (joining) network_->add_members(joining->others);
  ETCDPP_ASSIGN(member_, open_or_repair(options_, member_options(config, std::move(joining)), tls_, ports_));
  if (!member_) return {};
  std::vector<MemberRecord> others = member_->promised_members();
  std::erase_if(others, [this](const MemberRecord& other) { return other.id == member_->state().member_id || other.peer_urls.empty(); });
  network_->add_members(others);
  return {};
}

Member::Options Server::Running::member_options(const config::Config& config, std::optional<Joining> joining) {
  return {
      .config = config,
      .env = options_.env,
      .clock = options_.clock,
      .logger = logger_,
      .peers = network_.get(),
      .joining = std::move(joining),
      .seed = options_.seed,
      .on_failure = restart_or_fail(options_),
      .wake_core = [this] { if (threads_) threads_->core().wake(); },
      .on_ready = [this] { ports_.serve(); },
      .on_removed = options_.on_removed,
      .event_log = {.history_bytes = kWatchHistoryBytes},
      .run_slowly = [this](std::move_only_function<void()> what) { static_cast<void>(readers_.run(std::move(what))); },
      .threads = true,
      .logins = keyring_.get(),
      .reserve_bytes = kReserveBytes,
      .on_room =
          [this](DiskStatus room) {
            ports_.health.set_room(room.ready());
            if (room.stalled()) services_->watch().end_streams(base::Error(room.local_refusal()));
          },
      .on_corruption =
          [this](const base::Error& error) {
            if (!safeguards_->repairs().database_is_corrupt()) safeguards_->report_damage(scrub::Part::kDatabase, error);
          },
  };
}

void Server::Running::hand_over() {
  if (!member_->state().is_leader()) return;
  if (member_->facts()->membership.is_last_voter(member_->state().member_id)) return logger_.info("skipped leadership transfer for single voting member cluster");
  const auto over = std::make_shared<std::promise<void>>();
  const std::future<void> moved = over->get_future();
  // As in etcd, slow disks get the time of a request for their votes. A transfer that nobody takes up ends earlier.
  member_->cluster().move_leader(raft::kNone, member_->clock().now() + config_.request_timeout(),
                                 [over](const base::Result<>&) { over->set_value(); });
  moved.wait_for(config_.request_timeout());
  std::this_thread::sleep_for(kPassOnTime);
}

Server::Server(std::unique_ptr<Running> running) : running_(std::move(running)) {}
Server::~Server() = default;

base::Result<std::unique_ptr<Server>> Server::start(Options options) {
  const config::Config& config = options.config;
  base::Env& env = options.env;
  auto running = std::make_unique<Running>(std::move(options));
  if (const auto started = running->start(); !started) return with_next_step(started.error(), config, env);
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
