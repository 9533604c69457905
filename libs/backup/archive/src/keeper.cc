#include <etcdpp/archive/keeper.h>

#include <algorithm>

#include <etcdpp/objects/errc.h>

namespace etcdpp::archive {
namespace {

constexpr base::Duration kSurveyInterval = std::chrono::hours(1);
constexpr int kDatabasesPerRetention = 4;
constexpr std::uint64_t kJoinedBytes = 32U << 20;
/// A larger piece is not worth sending twice.
constexpr std::uint64_t kSmallPieceBytes = 1U << 20;
constexpr std::size_t kMaxWaitingPieces = 4096;

std::int64_t in_milliseconds(base::Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

bool leads_to(const Outline& outline, std::uint64_t index) {
  const std::vector<Stretch> stretches = outline.stretches();
  return index <= (stretches.empty() ? 0 : stretches.back().last.index);
}

}  // namespace

void Keeper::begin(const Life& life, std::uint64_t after) {
  const std::lock_guard lock(mutex_);
  if (life != news_.life) sent_.clear();
  news_ = {.life = life, .begun = news_.begun + 1, .after = after, .newest = after, .bytes = news_.bytes};
}

void Keeper::note(const Item& piece, std::span<const Applied> moments) {
  const std::lock_guard lock(mutex_);
  news_.newest = piece.end.index;
  news_.bytes += piece.bytes;
  if (sent_.size() == kMaxWaitingPieces) sent_.pop_front();
  sent_.push_back({piece, {moments.begin(), moments.end()}});
}

bool Keeper::has_beginning() const {
  const std::lock_guard lock(mutex_);
  return news_.begun != 0 && news_.begun == confirmed_;
}

base::Result<> Keeper::step() {
  const News news = [this] {
    const std::lock_guard lock(mutex_);
    return news_;
  }();
  if (news.begun == 0) return {};
  const Folder folder{ports_.writer, ports_.store, news.life};
  if (survey_is_due(news)) ETCDPP_TRY(survey(folder, news));
  return join(folder);
}

bool Keeper::survey_is_due(const News& news) const {
  const base::Clock& clock = ports_.writer.clock;
  if (news.begun != surveyed_.begun || (next_expiry_ && clock.wall_milliseconds() >= *next_expiry_)) return true;
  return news.newest != surveyed_.newest && (clock.now() >= survey_again_ || news.bytes - surveyed_.bytes >= room_);
}

base::Result<> Keeper::survey(const Folder& folder, const News& news) {
  ETCDPP_ASSIGN(Outline outline, folder.outline());
  const auto least = due_database(outline, news);
  confirmed_ = leads_to(outline, news.newest) ? news.begun : 0;
  if (least) {
    ETCDPP_ASSIGN(const Exported exported, ports_.export_database(*least));
    ETCDPP_ASSIGN(const Item item, folder.put_database(*exported.database, exported.wall_milliseconds, ports_.pace));
    ports_.writer.logger.info(
        "archived the database",
        {{"path", ports_.store.address(path_of(news.life, item))}, {"index", item.end.index}, {"bytes", item.bytes}});
    ETCDPP_ASSIGN(outline, folder.outline());
    confirmed_ = news.begun;
  }
  if (ports_.retention != base::Duration{}) ETCDPP_TRY(expire(folder, outline));
  surveyed_ = news;
  room_ = room_for_log(outline);
  survey_again_ = ports_.writer.clock.now() + std::min(kSurveyInterval, database_interval());
  return {};
}

base::Duration Keeper::database_interval() const {
  return ports_.retention == base::Duration{} ? base::Duration::max() : ports_.retention / kDatabasesPerRetention;
}

std::uint64_t Keeper::room_for_log(const Outline& outline) const {
  const std::uint64_t most = std::max(ports_.log_per_database, outline.newest_database().value_or(Item{}).bytes);
  return most - std::min(most, outline.bytes_since_database());
}

std::optional<std::uint64_t> Keeper::due_database(const Outline& outline, const News& news) const {
  if (!leads_to(outline, news.newest)) return leads_to(outline, news.after) ? news.newest : news.after;
  const std::vector<wal::Moment> beginnings = outline.beginnings();
  if (beginnings.empty() || beginnings.back().index >= news.newest) return std::nullopt;
  const std::int64_t age = ports_.writer.clock.wall_milliseconds() - beginnings.back().wall_milliseconds;
  if (room_for_log(outline) == 0 || age >= in_milliseconds(database_interval())) return news.newest;
  return std::nullopt;
}

base::Result<> Keeper::expire(const Folder& folder, const Outline& outline) {
  const std::int64_t retention = in_milliseconds(ports_.retention);
  const std::int64_t oldest_time = ports_.writer.clock.wall_milliseconds() - retention;
  const std::uint64_t needed = outline.needed_from(oldest_time);
  std::uint64_t deleted = 0;
  if (needed != 0) {
    ETCDPP_TRY(folder.list([&](const Item& item) -> base::Result<> {
      // The piece that ends with the database stays, because it shows a starting member whose history this is.
      if (item.end.index >= needed) return {};
      ++deleted;
      return ports_.store.remove(path_of(folder.life, item));
    }));
  }
  if (deleted != 0)
    ports_.writer.logger.info("deleted expired objects of the archive", {{"count", deleted}, {"before-index", needed}});
  next_expiry_.reset();
  for (const wal::Moment& beginning : outline.beginnings())
    if (!next_expiry_ && beginning.wall_milliseconds > oldest_time)
      next_expiry_ = beginning.wall_milliseconds + retention;
  return {};
}

std::vector<Keeper::Sent> Keeper::take_pieces_to_join(const Life& life) {
  const std::lock_guard lock(mutex_);
  if (life != news_.life) return {};
  std::uint64_t bytes = 0;
  for (std::size_t count = 1; count < sent_.size(); ++count) {
    const Item& last = sent_[count - 1].piece;
    bytes += last.bytes;
    if (count < ports_.pieces_to_join && bytes < kJoinedBytes && sent_[count].piece.after == last.end.index) continue;
    const auto end = sent_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<Sent> taken(sent_.begin(), count > 1 && bytes / count <= kSmallPieceBytes ? end : sent_.begin());
    sent_.erase(sent_.begin(), end);
    return taken;
  }
  return {};
}

base::Result<> Keeper::join(const Folder& folder) {
  const std::vector<Sent> small = take_pieces_to_join(folder.life);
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
  LogTail tail(ports_.writer.env, ports_.writer.log_directory, small.front().piece.after);
  const auto entries = tail.find({&moments.back(), 1}, 0);
  // The log may have been purged since.
  if (!entries || entries->after != tail.after()) return {};
  ETCDPP_TRY(folder.put_piece(tail, *entries, small.front().piece.request_before, moments));
  for (const Sent& sent : small) replaced_.push_back(path_of(folder.life, sent.piece));
  return {};
}

}  // namespace etcdpp::archive
