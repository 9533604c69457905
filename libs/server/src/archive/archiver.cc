#include "archiver.h"

#include <algorithm>
#include <utility>

#include <etcdpp/base/random.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/config/write_advice.h>
#include <etcdpp/state/errc.h>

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

}  // namespace

base::Result<Archiver::Target> Archiver::Target::open(const config::Config& config, base::Env& env,
                                                      const base::Clock& clock, base::Logger& logger) {
  auto recipients = packing::read_recipients(config.wal_archive_recipients, config.wal_archive_recipients_file);
  if (!recipients)
    return base::Error(recipients.error().code, "the recipients of --wal-archive: " + recipients.error().context);
  Target target{.recipients = *std::move(recipients),
                .deadline = std::make_shared<std::atomic<base::Instant>>(base::Instant::max())};
  const auto is_over = [&clock, deadline = target.deadline] { return clock.now() >= deadline->load(); };
  for (auto* const store : {&target.for_shipper, &target.for_maintenance}) {
    // Both stores have the same settings, so one of them is enough to warn about these.
    base::Logger& log = store == &target.for_shipper ? logger : base::null_logger();
    const auto warn = [&log](const std::string& text) { log.warn("--wal-archive: " + text); };
    auto opened = objects::open_store(config.wal_archive, {.env = &env, .cancelled = is_over, .warn = warn});
    if (!opened) return opened.error().with_context("--wal-archive: " + opened.error().context);
    *store = *std::move(opened);
  }
  return target;
}

Archiver::Archiver(Member& member, Timelines& timelines, base::Env& env, Target target)
    : member_(member),
      timelines_(timelines),
      target_(std::move(target)),
      writer_{.env = env,
              .clock = member.clock(),
              .logger = member.basics().logger,
              .log_directory = member.config().effective_wal_dir(),
              .member_id = member.state().member_id,
              .id = base::random_seed(),
              .recipients = target_.recipients},
      interval_(archive_interval(member.config())),
      exports_(member.storage(), member.clock()),
      maintenance_({
          .writer = writer_,
          .store = *target_.for_maintenance,
          .export_database =
              [this](std::uint64_t min_index) {
                return exports_.take(min_index, [this] { return sleep(kArchivePollInterval); });
              },
          .pace = [this](std::size_t) { return pace(); },
          .retention = config::parse_days(member.config().wal_archive_retention).value_or(base::Duration{}),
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
      store_began_at_(member.storage().views().applied_index()) {}

void Archiver::start() {
  for (const auto run : {&Archiver::run_shipper, &Archiver::run_maintenance}) {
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
  changed_.notify_all();
  threads_.join();
}

bool Archiver::sleep(base::Duration time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, time, [this]() ETCDPP_WITH_LOCK(mutex_) { return stopping_; });
}

bool Archiver::repeat(const std::function<base::Result<base::Duration>()>& step) {
  base::Duration pause{};
  base::Instant next_warning{};
  while (true) {
    const base::Instant began = writer_.clock.now();
    const base::Result<base::Duration> next = step();
    if (next) {
      if (std::exchange(pause, {}) != base::Duration{})
        writer_.logger.info("archiving has resumed", {{"archive", member_.config().wal_archive}});
      next_warning = {};
      if (!sleep(*next - (writer_.clock.now() - began))) return true;
      continue;
    }
    if (!sleep({})) return false;
    if (began >= next_warning) {
      next_warning = began + kArchiveWarningInterval;
      log_archive_failure(member_.basics(), next.error());
    }
    ++failures_;
    pause = std::clamp(2 * pause, kArchiveIdleInterval, kMaxArchiveBackoff);
    if (!sleep(pause)) return false;
  }
}

void Archiver::run_shipper() {
  if (!repeat([this] { return ship(); }) || !ship())
    writer_.logger.warn("the last writes may not be in the archive; the next start sends them");
}

void Archiver::run_maintenance() {
  const auto step = [this]() -> base::Result<base::Duration> {
    // The WAL of a member that has diverged is good, but its database and its revisions are not.
    if (!member_.state().diverged) ETCDPP_TRY(maintenance_.step());
    return maintenance_.has_base_snapshot() ? kArchiveIdleInterval : kArchiveIdleInterval / 10;
  };
  if (repeat(step)) static_cast<void>(step());
}

base::Result<base::Duration> Archiver::ship() {
  const MemberState& state = member_.state();
  // Only a member that has reached its cluster can learn its timeline.
  if (state.diverged || state.refilling || !(state.published || timelines_.known()) || !applied_now())
    return kArchiveIdleInterval / 10;
  note_moment();
  ETCDPP_ASSIGN(const bool sent, shipper_.step());
  if (waiting_segments_ != 0) unarchived_segments();
  return sent ? interval_ : std::min(interval_, kArchiveIdleInterval);
}

std::optional<archive::Applied> Archiver::applied_now() const {
  const std::uint64_t term = member_.state().applied_term;
  const mvcc::ViewRef view = member_.storage().views().current();
  if (term == 0 || term != member_.state().applied_term) return std::nullopt;
  return archive::Applied{{writer_.clock.wall_milliseconds(), view->applied_index, view->revision}, term};
}

void Archiver::note_moment() {
  if (const mvcc::ViewRef view = member_.storage().views().current(); store_.exchange(view->store) != view->store) {
    store_began_at_ = view->applied_index;
    exports_.begin_early();
  }
  exports_.drop_early(shipper_.stats().newest.value_or(wal::Moment{}).index);
  if (const auto now = applied_now()) shipper_.note(*now);
}

base::Result<archive::Applied> Archiver::caught_up(std::uint64_t wanted) {
  for (bool confirmed = false;;) {
    if (const auto now = applied_now(); now && (confirmed || now->index >= wanted)) return *now;
    const auto answer = std::make_shared<std::atomic<std::optional<bool>>>();
    member_.cluster().read_indexer().request([answer](const base::Result<>& read) { *answer = read.has_value(); },
                                             member_.tasks(), writer_.clock.now() + member_.config().request_timeout());
    member_.wake_core();
    do {
      if (!sleep(kArchivePollInterval)) return base::Error(Errc::kStopped);
    } while (!answer->load());
    confirmed = *answer->load();
  }
}

base::Result<> Archiver::pace() {
  if (log_.is_slow(member_.storage().present_sync())) sleep(kArchivePollInterval);
  if (writer_.clock.now() >= target_.deadline->load()) return base::Error(Errc::kStopped);
  return exports_.check_growth();
}

void Archiver::collect(Families& families) const {
  const archive::Shipper::Stats stats = shipper_.stats();
  const wal::Moment newest = stats.newest.value_or(wal::Moment{});
  const std::int64_t now = writer_.clock.wall_milliseconds();
  const auto seconds = [](std::int64_t milliseconds) { return static_cast<double>(milliseconds) / 1000; };
  families.gauge("etcdpp_archive_lag_seconds",
                 "Age of the oldest write that cannot be restored from --wal-archive yet.",
                 seconds(now - std::min(now, stats.waiting_since.value_or(now))));
  families.gauge("etcdpp_archive_newest_write_timestamp_seconds", "Time of the newest archived write, or 0.",
                 seconds(newest.wall_milliseconds));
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
}

}  // namespace etcdpp::server
