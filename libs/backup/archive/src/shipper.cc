#include <etcdpp/archive/shipper.h>

#include <algorithm>
#include <limits>

namespace etcdpp::archive {
namespace {

constexpr std::size_t kMaxMoments = 86'400;

bool share_history(const Applied& a, const Applied& b) {
  if (a.index == b.index) return a.term == b.term && a.revision == b.revision;
  return fit_together(a, b) && (a.index < b.index ? a.term <= b.term : b.term <= a.term);
}

}  // namespace

void Shipper::recover(std::span<const Applied> moments) {
  const std::lock_guard lock(mutex_);
  recovered_.assign(moments.begin(), moments.end());
}

void Shipper::note(const Applied& moment) {
  const std::lock_guard lock(mutex_);
  for (; !recovered_.empty(); recovered_.pop_front()) {
    const Applied& earlier = recovered_.front();
    if (!share_history(earlier, moment)) continue;
    // The member is still replaying its WAL, and the current time says nothing about these entries.
    if (earlier.index > moment.index) return;
    noted_index_ = earlier.index;
    moments_.push_back(earlier);
  }
  if (moment.index <= noted_index_) return;
  noted_index_ = moment.index;
  if (moments_.size() >= kMaxMoments) {
    for (std::size_t i = 1; i < kMaxMoments / 2; ++i) moments_[i] = moments_[2 * i];
    moments_.resize(kMaxMoments / 2);
  }
  moments_.push_back(moment);
}

std::vector<Applied> Shipper::waiting() const {
  const std::lock_guard lock(mutex_);
  return moments_;
}

bool Shipper::is_recovering() const {
  const std::lock_guard lock(mutex_);
  return !recovered_.empty();
}

void Shipper::drop_uploaded_moments() {
  const bool has_base_snapshot = ports_.maintenance.has_base_snapshot();
  const std::lock_guard lock(mutex_);
  sent_index_ = tail_->after();
  const auto rest = std::ranges::upper_bound(moments_, tail_->after(), {}, &Applied::index);
  if (rest != moments_.begin()) {
    newest_sent_ = rest[-1];
    if (!stats_.waiting_since) stats_.waiting_since = moments_.front().recorded_at;
    moments_.erase(moments_.begin(), rest);
  }
  if (has_base_snapshot) {
    stats_.newest = newest_sent_;
    stats_.waiting_since.reset();
  }
}

base::Result<bool> Shipper::step() {
  if (!tail_) ETCDPP_TRY(list_folder());
  drop_uploaded_moments();
  const std::vector<Applied> moments = waiting();
  for (auto next = moments.begin(); next != moments.end();) {
    if (const auto sent = send({next, moments.end()}); !sent) {
      tail_.reset();
      return sent.error();
    }
    drop_uploaded_moments();
    next = std::ranges::upper_bound(moments, tail_->after(), {}, &Applied::index);
  }
  return !moments.empty();
}

base::Result<> Shipper::list_folder() {
  base::Logger& logger = ports_.writer.logger;
  for (std::optional<Timeline> ended;;) {
    const Timeline timeline = ports_.timeline(ended);
    const Folder folder{ports_.writer, ports_.store, timeline};
    ETCDPP_ASSIGN(const Listing listing, folder.listing());
    const Coverage& coverage = listing.all;
    ETCDPP_ASSIGN(const bool is_ours, continues(coverage));
    if (!is_ours) {
      logger.warn("the archive has writes that this cluster does not have; they are kept, and a new timeline starts",
                  {{"directory", folder.address()}, {"archived-revision", coverage.newest()->revision}});
      ended = timeline;
      continue;
    }
    if (std::exchange(timeline_, timeline) != timeline)
      logger.info("archiving the WAL", {{"directory", folder.address()}, {"life", id_of(timeline)}});
    resume_after(resume_index(listing));
    for (const auto& chunk : {coverage.newest_chunk(), coverage.newest_chunk_of(ports_.writer.member_id)})
      if (chunk && chunk->end.index == tail_->after()) last_request_ = chunk->request;
    return {};
  }
}

std::uint64_t Shipper::resume_index(const Listing& listing) const {
  const Writer& writer = ports_.writer;
  const auto segments = wal::segments_in(writer.env, writer.log_directory);
  const std::uint64_t first_in_wal = segments ? segments->front().index : std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t needed = first_needed_after(listing, first_in_wal);
  // Other members may have uploaded the same entries meanwhile, but only with the times of their own clocks.
  if (const auto own = listing.all.newest_chunk_of(writer.member_id); own && first_in_wal <= own->end.index + 1)
    return std::min(needed, own->end.index);
  // The first entries in the WAL of a restored member do not lead to its database, so they must stay out.
  const std::uint64_t min = std::min(ports_.beginning(), listing.all.wal_begins_after(needed));
  for (const Applied& moment : waiting())
    if (moment.index > min && moment.index >= first_in_wal) return std::min(needed, moment.index - 1);
  return needed;
}

std::uint64_t Shipper::first_needed_after(const Listing& listing, std::uint64_t first_in_wal) const {
  const Writer& writer = ports_.writer;
  // Continuing the chunks with this member's key saves a base snapshot, if the WAL still reaches back to them.
  const auto own = listing.coverage_for(writer.key()).resumption(writer.member_id);
  if (own && first_in_wal <= *own + 1) return *own;
  if (const auto any = listing.all.resumption(writer.member_id)) return *any;
  // If someone emptied the folder while this member ran, continue after the last uploaded entry.
  return std::max(ports_.beginning(), sent_index_.load());
}

base::Result<bool> Shipper::continues(const Coverage& coverage) const {
  const auto newest = coverage.newest();
  if (!newest) return true;
  ETCDPP_ASSIGN(const Applied now, ports_.applied(newest->index));
  if (now.index < newest->index || !fit_together(*newest, now)) return false;
  const std::optional<Item>& chunk = coverage.newest_chunk();
  if (!chunk) return true;
  if (now.term < chunk->term || (now.index == chunk->end.index && now.term != chunk->term)) return false;
  std::vector<Applied> ends{{chunk->end, chunk->term}};
  if (now.index > chunk->end.index) ends.push_back(now);
  ETCDPP_ASSIGN(const auto own,
                LogTail(ports_.writer.env, ports_.writer.log_directory, chunk->end.index - 1).find(ends, 0));
  const bool can_compare = own.after < chunk->end.index;
  return !can_compare || (own.last.index == chunk->end.index && own.request == chunk->request);
}

void Shipper::resume_after(std::uint64_t index) {
  tail_.emplace(ports_.writer.env, ports_.writer.log_directory, index);
  last_request_ = 0;
  ports_.maintenance.begin(timeline_, index);
}

base::Result<> Shipper::send(std::span<const Applied> moments) {
  const std::uint64_t before = tail_->after();
  ETCDPP_ASSIGN(const LogTail::Entries entries, tail_->find(moments, ports_.chunk_bytes));
  ETCDPP_ASSIGN(const auto segments, wal::segments_in(ports_.writer.env, ports_.writer.log_directory));
  if (entries.after != before) resume_after(entries.after);
  if (entries.after != entries.last.index) {
    const Folder folder{ports_.writer, ports_.store, timeline_};
    ETCDPP_ASSIGN(const Item chunk, folder.put_chunk(*tail_, entries, last_request_, moments));
    last_request_ = chunk.request;
    ports_.maintenance.note(chunk,
                            {moments.begin(), std::ranges::upper_bound(moments, chunk.end.index, {}, &Applied::index)});
  }
  const bool purged = segments.front().index > before + 1;
  if (purged) {
    ports_.writer.logger.error(
        "the archive has a gap, because WAL segments were purged before they could be uploaded. Archiving resumes with "
        "a new base snapshot. The missing entries cannot be restored unless another member has archived them",
        {{"first-missing-entry", before + 1}, {"last-missing-entry", entries.after}});
  }
  const std::lock_guard lock(mutex_);
  stats_.gaps += purged ? 1 : 0;
  stats_.segments += std::ranges::count_if(segments, [&](const wal::SegmentId& next) {
    return next.sequence > 0 && next.index > entries.after && next.index <= entries.last.index;
  });
  return {};
}

Shipper::Stats Shipper::stats() const {
  const auto unrestorable_since = ports_.maintenance.stats().unrestorable_since;
  const std::lock_guard lock(mutex_);
  Stats now = stats_;
  if (!now.waiting_since && !moments_.empty()) now.waiting_since = moments_.front().recorded_at;
  if (unrestorable_since) {
    now.newest.reset();
    now.waiting_since = std::min(*unrestorable_since, now.waiting_since.value_or(*unrestorable_since));
  }
  return now;
}

std::size_t Shipper::unarchived_segments() const {
  const auto segments = wal::segments_in(ports_.writer.env, ports_.writer.log_directory);
  return segments ? wal::segments_after(*segments, sent_index_).size() - 1 : 0;
}

std::size_t Shipper::segments_to_keep(std::size_t max_wals) const {
  if (max_wals == 0) return 0;
  const auto free = ports_.writer.env.free_space(ports_.writer.log_directory);
  if (!free || *free < kMinFree) return max_wals;
  // The newest segment is not complete, and stays in any case.
  return std::max(max_wals, std::min(unarchived_segments() + 1, max_wals + kMaxWaiting));
}

}  // namespace etcdpp::archive
