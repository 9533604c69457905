#include <etcdpp/archive/maintenance.h>

#include <algorithm>
#include <utility>

#include <etcdpp/objects/errc.h>

namespace etcdpp::archive {
namespace {

constexpr base::Duration kMinCheckInterval = std::chrono::seconds(15);
constexpr base::Duration kMaxCheckInterval = std::chrono::hours(1);
/// A store lists 1,000 objects per request, so this allows about one request per minute.
constexpr base::Duration kCheckIntervalPerObject = std::chrono::milliseconds(60);
constexpr base::Duration kKeyWarningInterval = std::chrono::hours(1);
constexpr int kSnapshotsPerRetention = 4;
constexpr std::uint64_t kJoinedBytes = 32U << 20;
/// A larger chunk is not worth uploading twice.
constexpr std::uint64_t kSmallChunkBytes = 1U << 20;
constexpr std::size_t kMaxWaitingChunks = 4096;

}  // namespace

Maintenance::Maintenance(Ports ports)
    : ports_(std::move(ports)),
      retention_(ports_.writer, ports_.retention),
      cleanup_(ports_.writer, ports_.store, check_interval(0)) {}

void Maintenance::begin(const Timeline& timeline, std::uint64_t after) {
  const std::lock_guard lock(mutex_);
  if (timeline != progress_.timeline) sent_.clear();
  progress_.timeline = timeline;
  ++progress_.generation;
  progress_.after = after;
  progress_.newest = after;
}

void Maintenance::note(const Item& chunk, std::span<const Applied> moments) {
  const std::lock_guard lock(mutex_);
  progress_.newest = chunk.end.index;
  progress_.bytes += chunk.bytes;
  if (sent_.size() == kMaxWaitingChunks) sent_.pop_front();
  sent_.push_back({chunk, {moments.begin(), moments.end()}});
}

bool Maintenance::has_base_snapshot() const {
  const std::lock_guard lock(mutex_);
  return progress_.generation != 0 && progress_.generation == restorable_generation_;
}

Maintenance::Stats Maintenance::stats() const {
  const std::lock_guard lock(mutex_);
  Stats now = stats_;
  now.cleanup_failures = cleanup_.failures();
  return now;
}

Maintenance::Progress Maintenance::current_progress() const {
  const std::lock_guard lock(mutex_);
  return progress_;
}

base::Result<> Maintenance::step() {
  const Progress progress = current_progress();
  if (progress.generation == 0) return {};
  const Folder folder{ports_.writer, ports_.store, progress.timeline};
  if (last_match_ && !suspects_marked_) {
    ETCDPP_TRY(mark_suspects(folder, *last_match_));
    suspects_marked_ = true;
    next_check_ = {};
  }
  base::Result<> result;
  if (check_is_due(progress)) {
    result = maintain(folder, progress);
    if (!result) next_check_ = {};
  }
  if (result) result = join(folder);
  // Deleting may free the space that a failed upload needs. After a failed listing, the queue may be out of date.
  if (!stats().checking_since) cleanup_.step();
  return result;
}

void Maintenance::save() const {
  if (const auto saved = retention_.save(); !saved)
    ports_.writer.logger.warn(
        "the ages of the archive's base snapshots could not be saved, so they may expire late after a restart; check "
        "the disk of the data directory",
        {{"error", saved.error().message()}});
}

bool Maintenance::check_is_due(const Progress& progress) const {
  const base::Instant now = ports_.writer.clock.now();
  if (progress.generation != checked_.generation || now >= next_check_) return true;
  if (progress.newest == checked_.newest || last_match_) return false;
  return now - checked_at_ >= snapshot_interval() || progress.bytes - checked_.bytes >= wal_budget_;
}

base::Result<> Maintenance::maintain(const Folder& folder, const Progress& progress) {
  const base::Clock& clock = ports_.writer.clock;
  ETCDPP_ASSIGN(Coverage coverage, check(folder, progress));
  // A second round is needed if the first snapshot is older than a gap in the chunks.
  for (auto min_index = due_snapshot(coverage, progress); min_index; min_index = progress.newest) {
    if (clock.now() < next_upload_)
      return base::Error(objects::Errc::kNotFound,
                         "the base snapshot that was just uploaded is not listed in " + folder.address())
          .with_next_step("Find out what deletes objects there");
    ETCDPP_ASSIGN(const std::uint64_t index, upload_snapshot(folder, *min_index));
    ETCDPP_ASSIGN(coverage, check(folder, progress));
    if (coverage.reaches(progress.newest)) break;
    if (std::max(index, *min_index) >= progress.newest) next_upload_ = clock.now() + check_interval(0);
  }
  checked_ = progress;
  checked_at_ = clock.now();
  wal_budget_ = wal_budget(coverage);
  return {};
}

base::Result<Coverage> Maintenance::check(const Folder& folder, const Progress& progress) {
  const base::Clock& clock = ports_.writer.clock;
  {
    const std::lock_guard lock(mutex_);
    if (!stats_.checking_since) stats_.checking_since = clock.now();
  }
  ETCDPP_ASSIGN(const Listing listing, folder.listing());
  Coverage coverage = listing.coverage_for(ports_.writer.key());
  const bool restorable = coverage.reaches(progress.newest);
  const bool was_restorable = has_base_snapshot();
  {
    const std::lock_guard lock(mutex_);
    ++stats_.checks;
    stats_.checking_since.reset();
    restorable_generation_ = restorable ? progress.generation : 0;
    if (restorable)
      stats_.unrestorable_since.reset();
    else if (!stats_.unrestorable_since)
      stats_.unrestorable_since = clock.now();
  }
  const bool lost_objects = was_restorable && !restorable;
  if (lost_objects && !last_match_)
    ports_.writer.logger.warn(
        "objects that a restore needs have disappeared from the archive, so the member uploads a new base snapshot. "
        "Remove any lifecycle rule or job that deletes them",
        {{"directory", folder.address()}});
  if (lost_objects || progress.timeline != checked_.timeline) {
    cleanup_.clear();
    replaced_.clear();
  }
  warn_of_other_keys(listing);
  retention_.observe(listing);
  save();
  next_check_ = clock.now() + std::min(check_interval(listing.objects), retention_.until_next_expiry());
  cleanup_.expire(listing, retention_.cutoff(listing));
  return coverage;
}

void Maintenance::warn_of_other_keys(const Listing& listing) {
  const KeyId own = ports_.writer.key();
  const base::Instant now = ports_.writer.clock.now();
  const auto previous = std::exchange(newest_by_key_, {});
  for (const auto& [key, coverage] : listing.by_key) {
    const std::uint64_t newest = coverage.newest()->index;
    newest_by_key_[key] = newest;
    const bool in_use = previous.contains(key) && previous.at(key) < newest;
    const bool may_be_own = key == own || (key == kUnknownKey && own != kNoEncryption);
    if (!in_use || may_be_own || now < next_key_warning_) continue;
    next_key_warning_ = now + kKeyWarningInterval;
    ports_.writer.logger.warn(
        "another member writes to the archive with different encryption; give all members the same recipients",
        {{"own-recipients", key_text(own)}, {"other-recipients", key_text(key)}});
  }
}

base::Result<std::uint64_t> Maintenance::upload_snapshot(const Folder& folder, std::uint64_t min_index) {
  ETCDPP_ASSIGN(const Exported exported, ports_.export_database(min_index));
  ETCDPP_ASSIGN(const Item item, folder.put_snapshot(*exported.database, exported.wall_milliseconds, ports_.pace));
  ports_.writer.logger.info("archived a base snapshot", {{"path", ports_.store.address(path_of(folder.timeline, item))},
                                                         {"index", item.end.index},
                                                         {"bytes", item.bytes}});
  return item.end.index;
}

base::Duration Maintenance::snapshot_interval() const {
  return ports_.retention == base::Duration{} ? base::Duration::max() : ports_.retention / kSnapshotsPerRetention;
}

base::Duration Maintenance::check_interval(std::uint64_t object_count) const {
  const base::Duration wanted = std::min(ports_.check_interval, snapshot_interval());
  const base::Duration affordable = kCheckIntervalPerObject * static_cast<std::int64_t>(object_count);
  return std::clamp(std::max(wanted, affordable), kMinCheckInterval, kMaxCheckInterval);
}

std::uint64_t Maintenance::wal_budget(const Coverage& coverage) const {
  const std::uint64_t limit = std::max(ports_.wal_per_snapshot, coverage.newest_snapshot().value_or(Item{}).bytes);
  return limit - std::min(limit, coverage.bytes_since_snapshot());
}

std::optional<std::uint64_t> Maintenance::due_snapshot(const Coverage& coverage, const Progress& progress) const {
  if (last_match_) return std::nullopt;
  if (!coverage.reaches(progress.after)) return progress.after;
  if (!coverage.reaches(progress.newest)) return progress.newest;
  const std::vector<wal::Moment> starts = coverage.starting_points();
  if (starts.empty() || starts.back().index >= progress.newest) return std::nullopt;
  // An extra snapshot is harmless, so either clock is enough. The time in the name may lie in the future.
  const std::chrono::milliseconds named_age(ports_.writer.clock.wall_milliseconds() - starts.back().wall_milliseconds);
  const bool is_old = named_age >= std::chrono::duration_cast<std::chrono::milliseconds>(snapshot_interval()) ||
                      retention_.observed_age(starts.back().index) >= snapshot_interval();
  if (is_old || wal_budget(coverage) == 0) return progress.newest;
  return std::nullopt;
}

std::vector<Maintenance::Sent> Maintenance::take_chunks_to_join(const Timeline& timeline) {
  const std::lock_guard lock(mutex_);
  if (timeline != progress_.timeline) return {};
  std::uint64_t bytes = 0;
  for (std::size_t count = 1; count < sent_.size(); ++count) {
    const Item& last = sent_[count - 1].chunk;
    bytes += last.bytes;
    if (count < ports_.chunks_to_join && bytes < kJoinedBytes && sent_[count].chunk.after == last.end.index) continue;
    const auto end = sent_.begin() + static_cast<std::ptrdiff_t>(count);
    const bool worth_joining = count > 1 && bytes / count <= kSmallChunkBytes;
    std::vector<Sent> taken;
    if (worth_joining) taken.assign(sent_.begin(), end);
    sent_.erase(sent_.begin(), end);
    return taken;
  }
  return {};
}

base::Result<> Maintenance::join(const Folder& folder) {
  if (cleanup_.is_full()) return {};
  const std::vector<Sent> small = take_chunks_to_join(folder.timeline);
  if (small.empty()) return {};
  // These have waited for one round, because a restore or a copy of the archive may have listed only them.
  for (const std::string& path : replaced_) cleanup_.add_merged(path);
  replaced_.clear();
  std::vector<Applied> moments;
  for (const Sent& sent : small) moments.insert(moments.end(), sent.moments.begin(), sent.moments.end());
  LogTail tail(ports_.writer.env, ports_.writer.log_directory, small.front().chunk.after);
  const auto entries = tail.find({&moments.back(), 1}, 0);
  // The WAL may have been purged since.
  if (!entries || entries->after != tail.after()) return {};
  ETCDPP_TRY(folder.put_chunk(tail, *entries, small.front().chunk.request_before, moments));
  for (const Sent& sent : small) replaced_.push_back(path_of(folder.timeline, sent.chunk));
  return {};
}

}  // namespace etcdpp::archive
