#include "log_archive.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/config/write_advice.h>
#include <etcdpp/state/errc.h>
#include <etcdpp/wal/errc.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::server {

namespace {

constexpr std::size_t kMostMoments = 86'400;
constexpr base::Duration kFirstArchivePause = std::chrono::seconds(2);
constexpr base::Duration kLongestArchivePause = std::chrono::seconds(16);
/// While the archive fails, the log says so once in this time.
constexpr base::Duration kTellFailureEach = std::chrono::minutes(1);

base::Result<std::vector<wal::SegmentId>> all_segments(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(const auto names, env.list(directory));
  std::vector<wal::SegmentId> ids;
  for (const std::string& name : names)
    if (const auto id = wal::parse_segment_name(name)) ids.push_back(*id);
  return ids;
}

/// The segments of a log that are complete: all but the newest.
base::Result<std::vector<wal::SegmentId>> complete_segments(base::Env& env, const std::string& directory) {
  ETCDPP_ASSIGN(auto ids, all_segments(env, directory));
  if (!ids.empty()) ids.pop_back();
  return ids;
}

/// The member may be writing to the segment, so its last record may be incomplete for a moment.
base::Result<wal::SegmentFacts> read_growing_segment(base::Env& env, const std::string& directory, const wal::SegmentId& id) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    auto facts = wal::read_segment(env, directory + "/" + wal::segment_name(id), id);
    if (facts || attempt == kAttempts) return facts;
  }
}

}  // namespace

void LogArchive::note(const wal::Moment& moment) {
  const std::lock_guard lock(mutex_);
  if (moment.index == noted_index_) return;
  noted_index_ = moment.index;
  if (moments_.size() >= kMostMoments) {
    std::deque<wal::Moment> half;
    for (std::size_t i = 1; i < moments_.size(); i += 2) half.push_back(moments_[i]);
    moments_ = std::move(half);
  }
  moments_.push_back(moment);
}

void LogArchive::step() {
  if (ports_.clock.now() < next_try_) return;
  const auto done = work();
  if (!done) return failed(done.error());
  if (pause_ != base::Duration{}) ports_.logger.info("the log is archived again", {{"archive", ports_.archive}});
  pause_ = {};
  tell_again_ = {};
}

void LogArchive::failed(const base::Error& why) {
  chapter_.reset();  // its directory may be gone
  if (why.code == Errc::kStopped) return;
  ports_.metrics.archive_failures.add();
  pause_ = pause_ == base::Duration{} ? kFirstArchivePause : std::min(2 * pause_, kLongestArchivePause);
  next_try_ = ports_.clock.now() + pause_;
  if (next_try_ < tell_again_) return;
  tell_again_ = next_try_ + kTellFailureEach;
  ports_.logger.warn("the log could not be archived; the member goes on, and tries again. Make room in the archive, or check that its disk is mounted and can be written",
                     {{"archive", ports_.archive},
                      {"error", why.message() + (why.code == std::errc::read_only_file_system ? config::advice_for_writing(why.code, ports_.archive) : "")},
                      {"waiting-segments", ports_.metrics.archive_waiting.load()}});
}

base::Result<> LogArchive::work() {
  if (!chapter_) ETCDPP_TRY(begin_chapter());
  ETCDPP_TRY(write_moments());
  if (std::exchange(database_in_doubt_, false)) {
    ETCDPP_TRY(write_database_if_needed());
    ETCDPP_TRY(chapter_->end_files());
  }
  while (true) {
    ETCDPP_ASSIGN(const auto ids, complete_segments(ports_.env, ports_.log_directory));
    const auto next = std::ranges::find_if(ids, [this](const wal::SegmentId& id) { return !chapter_->newest() || id.sequence > chapter_->newest()->sequence; });
    ports_.metrics.archive_waiting = static_cast<std::uint64_t>(ids.end() - next);
    if (next == ids.end()) return {};
    ETCDPP_TRY(copy_segment(*next));
    ETCDPP_TRY(chapter_->end_files());
    ETCDPP_TRY(write_moments());
  }
}

base::Result<> LogArchive::begin_chapter() {
  Chapter::Progress progress{.index = ports_.applied_index(), .opened = has_begun_ ? wal::Moment{} : ports_.opened};
  // After a crash, the database is behind the log until the member has caught up.
  if (const auto ids = all_segments(ports_.env, ports_.log_directory); !has_begun_ && ids && !ids->empty())
    if (const auto newest = read_growing_segment(ports_.env, ports_.log_directory, ids->back())) progress.index = std::max(progress.index, newest->last_index);
  ETCDPP_ASSIGN(chapter_, Chapter::open(ports_.env, ports_.archive, ports_.log_directory, ports_.owner, progress));
  has_begun_ = database_in_doubt_ = true;
  if (chapter_->newest()) next_sequence_ = chapter_->newest()->sequence + 1;
  ports_.logger.info("archiving the log", {{"directory", chapter_->directory()}});
  return {};
}

base::Result<> LogArchive::write_moments() {
  std::deque<wal::Moment> moments;
  {
    const std::lock_guard lock(mutex_);
    moments.swap(moments_);
  }
  if (moments.empty()) return {};
  std::string lines;
  for (const wal::Moment& moment : moments)
    // After a crash, the member passes through some states for the second time.
    if (moment.index > chapter_->last_moment_index()) lines += wal::moment_line(moment);
  auto written = chapter_->add_moments(lines);
  if (!written) {
    const std::lock_guard lock(mutex_);
    moments_.insert(moments_.begin(), moments.begin(), moments.end());
  }
  return written;
}

base::Result<> LogArchive::copy_segment(const wal::SegmentId& id) {
  const std::string name = wal::segment_name(id), from = ports_.log_directory + "/" + name;
  ETCDPP_ASSIGN(const std::uint32_t first_checksum, wal::first_checksum(ports_.env, from));
  if (const std::uint64_t expected = next_sequence_; expected != 0 && id.sequence > expected) {
    next_sequence_ = id.sequence;
    ports_.metrics.archive_gaps.add();
    ports_.logger.error("the archive lacks a part of the log, because it could not be written for too long. It goes on with a new database; the revisions between the two are lost",
                        {{"missing-segments", id.sequence - expected}, {"next", name}});
  }
  // Nothing in the log follows on the present chapter, so this begins the next one.
  if (!chapter_->is_followed_by(id, first_checksum)) ETCDPP_TRY(begin_chapter());
  ETCDPP_ASSIGN(const auto copy, ArchiveFile::create(*chapter_, name, ports_.pace));
  ETCDPP_TRY(copy->add_file(ports_.env, from));
  ETCDPP_TRY(copy->finish());
  // Only what can be read again gets a name.
  ETCDPP_ASSIGN(const wal::SegmentFacts facts, wal::read_segment(ports_.env, copy->temporary_path(), id));
  const std::uint64_t before = chapter_->newest() || id.index == 0 ? 0 : id.index - 1;
  const std::uint64_t needed = std::max(before, facts.needed_database);
  // The database comes first, so that every segment under its name is of use.
  if (chapter_->database() < needed) ETCDPP_TRY(write_database(needed));
  ETCDPP_TRY(copy->publish());
  chapter_->add_segment(id, facts.last_checksum, copy->size());
  next_sequence_ = id.sequence + 1;
  ports_.metrics.archived_segments.add();
  if (chapter_->bytes_since_database() > std::max(ports_.log_per_database, chapter_->database_size())) ETCDPP_TRY(write_database(0));
  return {};
}

base::Result<> LogArchive::write_database_if_needed() {
  ETCDPP_ASSIGN(const auto ids, all_segments(ports_.env, ports_.log_directory));
  if (!chapter_->newest() && !ids.empty() && ids.front().index > chapter_->database() + 1) return write_database(ids.front().index - 1);
  for (const wal::SegmentId& id : ids) {
    if (id.sequence < read_before_ || (chapter_->newest() && id.sequence <= chapter_->newest()->sequence)) continue;
    ETCDPP_TRY(ports_.pace());
    const auto facts = read_growing_segment(ports_.env, ports_.log_directory, id);
    // A database too many does no harm.
    if (!facts) return write_database(0);
    log_needs_ = std::max(log_needs_, facts->needed_database);
    read_before_ = id.sequence;
  }
  return chapter_->database() < log_needs_ ? write_database(log_needs_) : base::Result<>();
}

base::Result<> LogArchive::write_database(std::uint64_t least) {
  ETCDPP_ASSIGN(const auto source, ports_.export_database());
  const std::uint64_t index = source->consistent_index();
  if (index < least)
    return base::Error(std::make_error_code(std::errc::resource_unavailable_try_again),
                       "the member has applied entry " + std::to_string(index) + ", and the archive needs a database with entry " + std::to_string(least));
  if (index == chapter_->database()) return {};
  const auto pace = [this](std::size_t) { return ports_.pace(); };
  ETCDPP_TRY(source->measure(pace));
  ETCDPP_ASSIGN(const auto file, ArchiveFile::create(*chapter_, wal::archived_database_name(index), ports_.pace));
  ETCDPP_ASSIGN(const auto digest, source->write([&file](base::BytesView bytes) { return file->add(bytes); }, pace));
  ETCDPP_TRY(file->add(base::BytesView(reinterpret_cast<const char*>(digest.data()), digest.size())));
  ETCDPP_TRY(file->finish());
  ETCDPP_TRY(file->publish());
  chapter_->add_database(index, file->size());
  ports_.logger.info("archived the database", {{"path", chapter_->path(wal::archived_database_name(index))}, {"index", index}, {"bytes", file->size()}});
  return {};
}

std::size_t LogArchive::unarchived_segments() const {
  const auto ids = complete_segments(ports_.env, ports_.log_directory);
  if (!ids) return 0;
  const std::uint64_t next = next_sequence_;
  return static_cast<std::size_t>(std::ranges::count_if(*ids, [next](const wal::SegmentId& id) { return id.sequence >= next; }));
}

std::size_t LogArchive::segments_to_keep(std::size_t most) const {
  if (most == 0) return 0;
  const auto free = ports_.env.free_space(ports_.log_directory);
  if (!free || *free < kLeastFree) return most;
  // The newest segment is not complete, and stays in any case.
  return std::max(most, std::min(unarchived_segments() + 1, most + kMostWaiting));
}

}  // namespace etcdpp::server
