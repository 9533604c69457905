#include "archiver.h"

#include <algorithm>
#include <exception>
#include <utility>

#include <etcdpp/archive/names.h>
#include <etcdpp/base/random.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/layout.h>

#include "earlier_timeline.h"
#include "local_archive.h"

namespace etcdpp::server {
namespace {

constexpr base::Duration kIntervalForDirectory = std::chrono::seconds(1);
constexpr base::Duration kIntervalForBucket = std::chrono::seconds(5);
constexpr base::Duration kArchiveIdleInterval = std::chrono::seconds(1);
constexpr base::Duration kArchivePollInterval = std::chrono::milliseconds(20);
constexpr base::Duration kMaxArchiveBackoff = std::chrono::seconds(8);
constexpr base::Duration kArchiveWarningInterval = std::chrono::minutes(1);
constexpr base::Duration kTimeForLastWrites = std::chrono::seconds(2);
constexpr base::Duration kMaxSilentArchiveDelay = std::chrono::seconds(3);
constexpr base::Duration kMaxArchiveCheckInterval = std::chrono::minutes(5);
constexpr base::Duration kMaxListingTime = std::chrono::seconds(25);
constexpr base::Duration kMaxCatchUpTime = std::chrono::seconds(5);
constexpr int kUploadsPerCheck = 60;

base::Duration archive_interval(const config::Config& config) {
  if (config.wal_archive_interval != base::Duration{})
    return std::max(config.wal_archive_interval, kArchivePollInterval);
  return objects::is_in_bucket(config.wal_archive) ? kIntervalForBucket : kIntervalForDirectory;
}

void log_archive_failure(const Basics& basics, const base::Error& why) {
  const std::string& place = basics.config.wal_archive;
  const bool read_only = why.code == std::errc::read_only_file_system;
  basics.logger.warn(
      std::string("the WAL could not be archived; the member keeps serving, and will retry. ") +
          (objects::is_in_bucket(place) ? "Check the bucket, the credentials and their permissions"
                                        : "Check that the archive's disk is mounted, is writable and has free space"),
      {{"archive", place}, {"error", why.message() + (read_only ? config::advice_for_writing(why.code, place) : "")}});
}

/// The standard library throws if memory or threads run out. That must fail the upload, and not end the member.
base::Result<base::Duration> without_exception(const std::function<base::Result<base::Duration>()>& step) try {
  return step();
} catch (const std::exception& error) {
  return base::Error(std::make_error_code(std::errc::not_enough_memory), error.what());
}

}  // namespace

base::Result<Archiver::Target> Archiver::Target::open(const config::Config& config, base::Env& env,
                                                      const base::Clock& clock, base::Logger& logger) {
  auto recipients = packing::read_recipients(config.wal_archive_recipients, config.wal_archive_recipients_file);
  if (!recipients)
    return recipients.error().with_context("the recipients of --wal-archive: " + recipients.error().context);
  Target target{.recipients = *std::move(recipients),
                .deadline = std::make_shared<std::atomic<base::Instant>>(base::Instant::max())};
  const auto is_over = [&clock, deadline = target.deadline] { return clock.now() >= deadline->load(); };
  for (auto* const store : {&target.for_shipper, &target.for_maintenance}) {
    // Both stores have the same settings, so one of them is enough to warn about these.
    base::Logger& log = store == &target.for_shipper ? logger : base::null_logger();
    const auto warn = [&log](const std::string& text) { log.warn("--wal-archive: " + text); };
    auto opened = objects::open_store(config.wal_archive, {.env = &env, .cancelled = is_over, .warn = warn});
    if (!opened) {
      const base::Error error = opened.error().with_context("--wal-archive: " + opened.error().context);
      // Without a next step, an errno would get the advice for the data directory.
      const bool lacks_step = base::is_system_error(error) && error.next_step.empty();
      return lacks_step ? error.with_next_step("correct that flag, or the file that this error names") : error;
    }
    *store = *std::move(opened);
  }
  return target;
}

Archiver::Archiver(Member& member, Timelines& timelines, const Shadow* shadow, base::Env& env, Target target)
    : member_(member),
      timelines_(timelines),
      shadow_(shadow),
      target_(std::move(target)),
      writer_{.env = env,
              .clock = member.clock(),
              .logger = member.basics().logger,
              .log_directory = member.config().effective_wal_dir(),
              .member_id = member.state().member_id,
              .id = base::random_seed(),
              .recipients = target_.recipients,
              .member_directory = wal::member_directory(member.config().effective_data_dir())},
      interval_(archive_interval(member.config())),
      exports_(member.storage(), member.clock()),
      maintenance_({
          .writer = writer_,
          .store = *target_.for_maintenance,
          .export_database =
              [this](std::uint64_t min_index) {
                return exports_.take(min_index, [this] { return threads_.sleep(kArchivePollInterval); });
              },
          .pace = [this](std::size_t) { return pace(); },
          .retention = config::parse_days(member.config().wal_archive_retention).value_or(base::Duration{}),
          .check_interval = kUploadsPerCheck * std::min(interval_, kMaxArchiveCheckInterval / kUploadsPerCheck),
      }),
      shipper_({
          .writer = writer_,
          .store = *target_.for_shipper,
          .maintenance = maintenance_,
          .timeline =
              [this](const std::optional<archive::Timeline>& ended) {
                const archive::Timeline timeline = timelines_.agree(ended);
                remove_unfinished_objects(writer_, member_.config().wal_archive, timeline);
                return timeline;
              },
          .applied = [this](std::uint64_t wanted) { return caught_up(wanted); },
          .beginning =
              [this] {
                return beginning_after_format_1(writer_, member_.config().wal_archive).value_or(store_began_at_);
              },
      }),
      store_(member.storage().views().current()->store),
      store_began_at_(member.storage().views().applied_index()) {
  // --force-new-cluster may overwrite the last entries of the WAL.
  if (!member.config().force_new_cluster) shipper_.recover(journal_.load());
}

void Archiver::start() {
  for (const auto run : {&Archiver::run_shipper, &Archiver::run_maintenance, &Archiver::run_journal}) {
    if (const auto started = threads_.start([this, run] { (this->*run)(); }); !started)
      writer_.logger.error(
          "archiving does not work, because a thread could not be started; check the thread and memory limits of this "
          "process, and restart it",
          {{"error", started.error().message()}});
  }
}

void Archiver::stop() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stopping_, true)) return;
  }
  *target_.deadline = writer_.clock.now() + kTimeForLastWrites;
  tick_.notify_all();
  threads_.join();
  if (const auto now = applied_now()) shipper_.note(*now);
  static_cast<void>(save_times());
}

bool Archiver::repeat(const std::function<base::Result<base::Duration>()>& step) {
  base::Duration pause{};
  base::Instant next_warning{};
  while (true) {
    const base::Instant began = writer_.clock.now();
    const base::Result<base::Duration> next = without_exception(step);
    if (next) {
      if (std::exchange(pause, {}) != base::Duration{})
        writer_.logger.info("archiving has resumed", {{"archive", member_.config().wal_archive}});
      next_warning = {};
      if (!threads_.sleep(*next - (writer_.clock.now() - began))) return true;
      continue;
    }
    if (!threads_.sleep({})) return false;
    if (began >= next_warning) {
      next_warning = began + kArchiveWarningInterval;
      log_archive_failure(member_.basics(), next.error());
    }
    ++failures_;
    pause = std::clamp(2 * pause, kArchiveIdleInterval, kMaxArchiveBackoff);
    if (!threads_.sleep(pause)) return false;
  }
}

void Archiver::run_shipper() {
  if (!repeat([this] { return ship(); }) || !ship())
    writer_.logger.warn("the last writes may not be in the archive; the next start sends them");
}

void Archiver::run_maintenance() {
  const auto step = [this]() -> base::Result<base::Duration> {
    if (const auto last = shadow_ != nullptr ? shadow_->difference() : std::nullopt)
      maintenance_.distrust({last->matched_revision, last->matched_index});
    const base::Result<> done = is_suspended() ? base::Result<>() : maintenance_.step();
    // Other errors may be those of the archive.
    if (!done && done.error().code == backend::Errc::kCorrupt) member_.failure().note_failed_read(done.error());
    ETCDPP_TRY(done);
    return maintenance_.has_base_snapshot() ? kArchiveIdleInterval : kArchiveIdleInterval / 10;
  };
  if (repeat(step)) static_cast<void>(step());
  maintenance_.save();
}

bool Archiver::wait_for_tick() {
  std::unique_lock lock(mutex_);
  tick_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return ticked_ || stopping_; });
  ticked_ = false;
  return !stopping_;
}

base::Result<> Archiver::save_times() {
  // The revisions that a diverged member has recorded must not reach the archive after its repair.
  if (is_suspended()) return journal_.save({});
  if (shipper_.is_recovering()) return {};
  return journal_.save(shipper_.waiting());
}

void Archiver::run_journal() {
  bool was_saved = true;
  base::Instant next_warning{};
  while (wait_for_tick()) {
    const auto saved = save_times();
    if (!saved && was_saved)
      writer_.logger.warn(
          "the times of unarchived writes could not be saved, so a restart would lose them; check the disk of the data "
          "directory",
          {{"error", saved.error().message()}});
    was_saved = saved.has_value();

    const MemberState& state = member_.state();
    if (!state.published || is_suspended() || state.refilling) continue;
    if (delay() < kMaxSilentArchiveDelay || writer_.clock.now() < next_warning) continue;
    next_warning = writer_.clock.now() + kArchiveWarningInterval;
    writer_.logger.warn(
        "the archive is behind; if no error is logged, the store is slow or does not respond. Check the store and the "
        "connection to it",
        {{"archive", member_.config().wal_archive},
         {"needs-base-snapshot", maintenance_.stats().unrestorable_since.has_value()}});
  }
}

base::Duration Archiver::delay() const {
  const base::Instant now = writer_.clock.now();
  return std::max(now - shipper_.stats().waiting_since.value_or(now) - interval_,
                  now - maintenance_.stats().checking_since.value_or(now) - kMaxListingTime);
}

base::Result<base::Duration> Archiver::ship() {
  const MemberState& state = member_.state();
  // Only a member that has reached its cluster can learn its timeline.
  if (is_suspended() || is_catching_up() || !(state.published || timelines_.known()) || !applied_now())
    return kArchiveIdleInterval / 10;
  record_moment();
  if (state.shadow && !timelines_.known()) {
    const auto facts = member_.facts();
    ETCDPP_ASSIGN(const auto earlier, find_earlier_timeline(*target_.for_shipper, state.cluster_id, facts->membership));
    if (earlier) timelines_.resume(*earlier);
  }
  ETCDPP_ASSIGN(const bool sent, shipper_.step());
  if (waiting_segments_ != 0) unarchived_segments();
  return sent ? interval_ : std::min(interval_, kArchiveIdleInterval);
}

std::optional<archive::Applied> Archiver::applied_now() const {
  const std::uint64_t term = member_.state().applied_term;
  const mvcc::ViewRef view = member_.storage().views().current();
  if (term == 0 || term != member_.state().applied_term) return std::nullopt;
  return archive::Applied{
      {writer_.clock.wall_milliseconds(), view->applied_index, view->revision}, term, writer_.clock.now()};
}

void Archiver::note_moment() {
  record_moment();
  const std::lock_guard lock(mutex_);
  ticked_ = true;
  tick_.notify_one();
}

void Archiver::record_moment() {
  if (const mvcc::ViewRef view = member_.storage().views().current(); store_.exchange(view->store) != view->store) {
    store_began_at_ = view->applied_index;
    exports_.begin_early();
  }
  exports_.drop_early(shipper_.stats().newest.value_or(wal::Moment{}).index);
  if (const auto now = applied_now(); now && !is_catching_up()) shipper_.note(*now);
}

bool Archiver::is_catching_up() const {
  const MemberState& state = member_.state();
  return state.refilling || (!state.published && writer_.clock.now() - started_at_ < kMaxCatchUpTime);
}

base::Result<archive::Applied> Archiver::caught_up(std::uint64_t wanted) {
  for (bool confirmed = false;;) {
    if (const auto now = applied_now(); now && (confirmed || now->index >= wanted)) return *now;
    const base::Result<> read = threads_.await<void>([this](Done<void> done) {
      member_.read_indexer().request(std::move(done), member_.tasks(),
                                     writer_.clock.now() + member_.config().request_timeout());
    });
    if (!threads_.sleep(kArchivePollInterval)) return base::Error(Errc::kStopped);
    confirmed = read.has_value();
  }
}

base::Result<> Archiver::pace() {
  if (log_.is_slow(member_.storage().present_sync())) threads_.sleep(kArchivePollInterval);
  if (writer_.clock.now() >= target_.deadline->load()) return base::Error(Errc::kStopped);
  return exports_.check_growth();
}

void Archiver::collect(Families& families) const {
  const archive::Shipper::Stats stats = shipper_.stats();
  const wal::Moment newest = stats.newest.value_or(wal::Moment{});
  const archive::Maintenance::Stats maintenance = maintenance_.stats();
  const base::Instant now = writer_.clock.now();
  const auto seconds_since = [now](std::optional<base::Instant> since) {
    return std::chrono::duration<double>(now - since.value_or(now)).count();
  };
  families.gauge("etcdpp_archive_lag_seconds",
                 "Age of the oldest write that cannot be restored from --wal-archive yet.",
                 seconds_since(stats.waiting_since));
  families.gauge("etcdpp_archive_newest_write_timestamp_seconds", "Time of the newest archived write, or 0.",
                 static_cast<double>(newest.wall_milliseconds) / 1000);
  families.gauge("etcdpp_archive_index", "The newest entry that can be restored from --wal-archive, or 0.",
                 static_cast<double>(newest.index));
  families.gauge("etcdpp_archive_interval_seconds", "The effective value of --wal-archive-interval.",
                 std::chrono::duration<double>(interval_).count());
  families.counter("etcdpp_archive_segments_total", "WAL segments copied into --wal-archive.",
                   static_cast<double>(stats.segments));
  families.counter("etcdpp_archive_failures_total", "Attempts to write to --wal-archive that failed.",
                   static_cast<double>(failures_));
  families.counter("etcdpp_archive_gaps_total", "Times that WAL segments were deleted before they could be archived.",
                   static_cast<double>(stats.gaps));
  families.gauge("etcdpp_archive_waiting_segments", "Complete segments that are not archived yet.",
                 static_cast<double>(waiting_segments_));
  families.counter("etcdpp_archive_checks_total", "Listings that checked whether --wal-archive can be restored.",
                   static_cast<double>(maintenance.checks));
  families.gauge("etcdpp_archive_check_pending_seconds",
                 "For how long the member has been trying to list --wal-archive, or 0.",
                 seconds_since(maintenance.checking_since));
  families.gauge("etcdpp_archive_unrestorable",
                 "1 if the newest archived writes cannot be restored until a base snapshot is uploaded.",
                 maintenance.unrestorable_since ? 1 : 0);
  families.counter("etcdpp_archive_cleanup_failures_total", "Failed attempts to delete old objects from --wal-archive.",
                   static_cast<double>(maintenance.cleanup_failures));
  families.gauge("etcdpp_archive_encryption_info", "The label is a fingerprint of the archive's recipients, or none.",
                 1, {{"recipients", archive::key_text(writer_.key())}});
  const auto timeline = timelines_.known();
  families.gauge("etcdpp_archive_timeline_info",
                 "Always 1. The label is the timeline that this member archives to, or empty until it has one.", 1,
                 {{"timeline", timeline ? archive::id_of(*timeline) : std::string()}});
}

}  // namespace etcdpp::server
