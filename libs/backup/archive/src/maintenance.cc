#include <etcdpp/archive/maintenance.h>

#include <algorithm>

#include <etcdpp/objects/errc.h>

namespace etcdpp::archive {
namespace {

constexpr base::Duration kListingInterval = std::chrono::hours(1);
constexpr int kSnapshotsPerRetention = 4;
constexpr std::uint64_t kJoinedBytes = 32U << 20;
/// A larger chunk is not worth sending twice.
constexpr std::uint64_t kSmallChunkBytes = 1U << 20;
constexpr std::size_t kMaxWaitingChunks = 4096;

std::int64_t in_milliseconds(base::Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

bool leads_to(const Coverage& coverage, std::uint64_t index) {
  const std::vector<RecoveryWindow> windows = coverage.windows();
  return index <= (windows.empty() ? 0 : windows.back().last.index);
}

}  // namespace

void Maintenance::begin(const Timeline& timeline, std::uint64_t after) {
  const std::lock_guard lock(mutex_);
  if (timeline != progress_.timeline) sent_.clear();
  progress_ = {
      .timeline = timeline, .begun = progress_.begun + 1, .after = after, .newest = after, .bytes = progress_.bytes};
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
  return progress_.begun != 0 && progress_.begun == confirmed_;
}

base::Result<> Maintenance::step() {
  const Progress progress = [this] {
    const std::lock_guard lock(mutex_);
    return progress_;
  }();
  if (progress.begun == 0) return {};
  const Folder folder{ports_.writer, ports_.store, progress.timeline};
  if (listing_is_due(progress)) ETCDPP_TRY(list_folder(folder, progress));
  return join(folder);
}

bool Maintenance::listing_is_due(const Progress& progress) const {
  const base::Clock& clock = ports_.writer.clock;
  if (progress.begun != listed_.begun || (next_expiry_ && clock.wall_milliseconds() >= *next_expiry_)) return true;
  return progress.newest != listed_.newest && (clock.now() >= next_listing_ || progress.bytes - listed_.bytes >= room_);
}

base::Result<> Maintenance::list_folder(const Folder& folder, const Progress& progress) {
  ETCDPP_ASSIGN(Coverage coverage, folder.coverage());
  const auto least = due_snapshot(coverage, progress);
  confirmed_ = leads_to(coverage, progress.newest) ? progress.begun : 0;
  if (least) {
    ETCDPP_ASSIGN(const Exported exported, ports_.export_database(*least));
    ETCDPP_ASSIGN(const Item item, folder.put_snapshot(*exported.database, exported.wall_milliseconds, ports_.pace));
    ports_.writer.logger.info("archived the database",
                              {{"path", ports_.store.address(path_of(progress.timeline, item))},
                               {"index", item.end.index},
                               {"bytes", item.bytes}});
    ETCDPP_ASSIGN(coverage, folder.coverage());
    confirmed_ = progress.begun;
  }
  if (ports_.retention != base::Duration{}) ETCDPP_TRY(expire(folder, coverage));
  listed_ = progress;
  room_ = room_for_log(coverage);
  next_listing_ = ports_.writer.clock.now() + std::min(kListingInterval, snapshot_interval());
  return {};
}

base::Duration Maintenance::snapshot_interval() const {
  return ports_.retention == base::Duration{} ? base::Duration::max() : ports_.retention / kSnapshotsPerRetention;
}

std::uint64_t Maintenance::room_for_log(const Coverage& coverage) const {
  const std::uint64_t most = std::max(ports_.wal_per_snapshot, coverage.newest_snapshot().value_or(Item{}).bytes);
  return most - std::min(most, coverage.bytes_since_snapshot());
}

std::optional<std::uint64_t> Maintenance::due_snapshot(const Coverage& coverage, const Progress& progress) const {
  if (!leads_to(coverage, progress.newest))
    return leads_to(coverage, progress.after) ? progress.newest : progress.after;
  const std::vector<wal::Moment> starting_points = coverage.starting_points();
  if (starting_points.empty() || starting_points.back().index >= progress.newest) return std::nullopt;
  const std::int64_t age = ports_.writer.clock.wall_milliseconds() - starting_points.back().wall_milliseconds;
  if (room_for_log(coverage) == 0 || age >= in_milliseconds(snapshot_interval())) return progress.newest;
  return std::nullopt;
}

base::Result<> Maintenance::expire(const Folder& folder, const Coverage& coverage) {
  const std::int64_t retention = in_milliseconds(ports_.retention);
  const std::int64_t oldest_time = ports_.writer.clock.wall_milliseconds() - retention;
  const std::uint64_t needed = coverage.needed_from(oldest_time);
  std::uint64_t deleted = 0;
  if (needed != 0) {
    ETCDPP_TRY(folder.list([&](const Item& item) -> base::Result<> {
      // The chunk that ends with the database stays, because it shows a starting member whose history this is.
      if (item.end.index >= needed) return {};
      ++deleted;
      return ports_.store.remove(path_of(folder.timeline, item));
    }));
  }
  if (deleted != 0)
    ports_.writer.logger.info("deleted expired objects of the archive", {{"count", deleted}, {"before-index", needed}});
  next_expiry_.reset();
  for (const wal::Moment& beginning : coverage.starting_points())
    if (!next_expiry_ && beginning.wall_milliseconds > oldest_time)
      next_expiry_ = beginning.wall_milliseconds + retention;
  return {};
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
    std::vector<Sent> taken(sent_.begin(), count > 1 && bytes / count <= kSmallChunkBytes ? end : sent_.begin());
    sent_.erase(sent_.begin(), end);
    return taken;
  }
  return {};
}

base::Result<> Maintenance::join(const Folder& folder) {
  const std::vector<Sent> small = take_chunks_to_join(folder.timeline);
  if (small.empty() || !may_delete_) return {};
  // These have waited for one round, because a restore or a copy of the archive may have listed only them.
  for (; !replaced_.empty(); replaced_.pop_back()) {
    const auto removed = ports_.store.remove(replaced_.back());
    if (removed) continue;
    if (removed.error().code != objects::Errc::kRefused) return removed.error();
    ports_.writer.logger.warn("the small objects of the archive stay, because this member may not delete them",
                              {{"error", removed.error().message()}});
    may_delete_ = false;
    return {};
  }
  std::vector<Applied> moments;
  for (const Sent& sent : small) moments.insert(moments.end(), sent.moments.begin(), sent.moments.end());
  LogTail tail(ports_.writer.env, ports_.writer.log_directory, small.front().chunk.after);
  const auto entries = tail.find({&moments.back(), 1}, 0);
  // The log may have been purged since.
  if (!entries || entries->after != tail.after()) return {};
  ETCDPP_TRY(folder.put_chunk(tail, *entries, small.front().chunk.request_before, moments));
  for (const Sent& sent : small) replaced_.push_back(path_of(folder.timeline, sent.chunk));
  return {};
}

}  // namespace etcdpp::archive
