#include <etcdpp/archive/shipper.h>

#include <algorithm>

namespace etcdpp::archive {
namespace {

constexpr std::size_t kMaxMoments = 86'400;

}  // namespace

void Shipper::note(const Applied& moment) {
  const std::lock_guard lock(mutex_);
  if (moment.index <= noted_index_) return;
  noted_index_ = moment.index;
  if (moments_.size() == kMaxMoments) {
    for (std::size_t i = 1; i < kMaxMoments / 2; ++i) moments_[i] = moments_[2 * i];
    moments_.resize(kMaxMoments / 2);
  }
  moments_.push_back(moment);
}

std::vector<Applied> Shipper::waiting() {
  const bool has_beginning = ports_.keeper.has_beginning();
  const std::lock_guard lock(mutex_);
  sent_index_ = tail_->after();
  const auto rest = std::ranges::upper_bound(moments_, tail_->after(), {}, &Applied::index);
  if (rest != moments_.begin()) {
    newest_sent_ = rest[-1];
    if (!numbers_.waiting_since) numbers_.waiting_since = moments_.front().wall_milliseconds;
    moments_.erase(moments_.begin(), rest);
  }
  if (has_beginning) {
    numbers_.newest = newest_sent_;
    numbers_.waiting_since.reset();
  }
  return moments_;
}

base::Result<bool> Shipper::step() {
  if (!tail_) ETCDPP_TRY(survey());
  const std::vector<Applied> moments = waiting();
  for (auto next = moments.begin(); next != moments.end();) {
    if (const auto sent = send({next, moments.end()}); !sent) {
      tail_.reset();
      return sent.error();
    }
    waiting();
    next = std::ranges::upper_bound(moments, tail_->after(), {}, &Applied::index);
  }
  return !moments.empty();
}

base::Result<> Shipper::survey() {
  base::Logger& logger = ports_.writer.logger;
  for (std::optional<Life> ended;;) {
    const Life life = ports_.life(ended);
    const Folder folder{ports_.writer, ports_.store, life};
    ETCDPP_ASSIGN(const Outline outline, folder.outline());
    ETCDPP_ASSIGN(const bool is_ours, continues(outline));
    if (!is_ours) {
      logger.warn("the archive has writes that this cluster does not have; they stay there, and another life begins",
                  {{"directory", folder.address()}, {"archived-revision", outline.newest()->revision}});
      ended = life;
      continue;
    }
    if (std::exchange(life_, life) != life)
      logger.info("archiving the log", {{"directory", folder.address()}, {"life", id_of(life)}});
    const auto resumption = outline.resumption(ports_.writer.member_id);
    // If someone emptied the folder while this member ran, go on after the last entry that was sent.
    go_on_after(resumption ? *resumption : std::max(ports_.beginning(), sent_index_.load()));
    if (const auto& piece = outline.newest_piece(); piece && piece->end.index == tail_->after())
      last_request_ = piece->request;
    return {};
  }
}

base::Result<bool> Shipper::continues(const Outline& outline) const {
  const auto newest = outline.newest();
  if (!newest) return true;
  ETCDPP_ASSIGN(const Applied now, ports_.applied(newest->index));
  if (now.index < newest->index || !fit_together(*newest, now)) return false;
  const std::optional<Item>& piece = outline.newest_piece();
  if (!piece) return true;
  if (now.term < piece->term || (now.index == piece->end.index && now.term != piece->term)) return false;
  std::vector<Applied> ends{{piece->end, piece->term}};
  if (now.index > piece->end.index) ends.push_back(now);
  ETCDPP_ASSIGN(const auto own,
                LogTail(ports_.writer.env, ports_.writer.log_directory, piece->end.index - 1).find(ends, 0));
  const bool can_compare = own.after < piece->end.index;
  return !can_compare || (own.last.index == piece->end.index && own.request == piece->request);
}

void Shipper::go_on_after(std::uint64_t index) {
  tail_.emplace(ports_.writer.env, ports_.writer.log_directory, index);
  last_request_ = 0;
  ports_.keeper.begin(life_, index);
}

base::Result<> Shipper::send(std::span<const Applied> moments) {
  const std::uint64_t before = tail_->after();
  ETCDPP_ASSIGN(const LogTail::Entries entries, tail_->find(moments, ports_.piece_bytes));
  ETCDPP_ASSIGN(const auto segments, wal::segments_in(ports_.writer.env, ports_.writer.log_directory));
  if (entries.after != before) go_on_after(entries.after);
  if (entries.after != entries.last.index) {
    const Folder folder{ports_.writer, ports_.store, life_};
    ETCDPP_ASSIGN(const Item piece, folder.put_piece(*tail_, entries, last_request_, moments));
    last_request_ = piece.request;
    ports_.keeper.note(piece,
                       {moments.begin(), std::ranges::upper_bound(moments, piece.end.index, {}, &Applied::index)});
  }
  const bool purged = segments.front().index > before + 1;
  if (purged) {
    ports_.writer.logger.error(
        "the archive lacks a part of the log, because it could not be written for too long. It goes on with a new "
        "database; the revisions between the two are lost, unless another member has archived them",
        {{"first-missing-entry", before + 1}, {"last-missing-entry", entries.after}});
  }
  const std::lock_guard lock(mutex_);
  numbers_.gaps += purged ? 1 : 0;
  numbers_.segments += std::ranges::count_if(segments, [&](const wal::SegmentId& next) {
    return next.sequence > 0 && next.index > entries.after && next.index <= entries.last.index;
  });
  return {};
}

Shipper::Numbers Shipper::numbers() const {
  const std::lock_guard lock(mutex_);
  Numbers now = numbers_;
  if (!now.waiting_since && !moments_.empty()) now.waiting_since = moments_.front().wall_milliseconds;
  return now;
}

std::size_t Shipper::unarchived_segments() const {
  const auto segments = wal::segments_in(ports_.writer.env, ports_.writer.log_directory);
  return segments ? wal::segments_after(*segments, sent_index_).size() - 1 : 0;
}

std::size_t Shipper::segments_to_keep(std::size_t most) const {
  if (most == 0) return 0;
  const auto free = ports_.writer.env.free_space(ports_.writer.log_directory);
  if (!free || *free < kMinFree) return most;
  // The newest segment is not complete, and stays in any case.
  return std::max(most, std::min(unarchived_segments() + 1, most + kMaxWaiting));
}

}  // namespace etcdpp::archive
