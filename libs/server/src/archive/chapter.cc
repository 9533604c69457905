#include "chapter.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <vector>

namespace etcdpp::server {

namespace {

/// It has the names of the unfinished files, one on each line.
constexpr const char* kChapterLock = "lock";
constexpr std::size_t kLongestChapterLock = 1024;

/// Whether two moments can belong to one history. An entry raises the revision by at most 1.
bool can_follow_each_other(const wal::Moment& a, const wal::Moment& b) {
  if (b.index < a.index) return can_follow_each_other(b, a);
  return a.revision <= b.revision && static_cast<std::uint64_t>(b.revision - a.revision) <= b.index - a.index;
}

}  // namespace

base::Result<std::unique_ptr<Chapter>> Chapter::open(base::Env& env, const std::string& archive, const std::string& log_directory, const wal::Metadata& owner,
                                                     const Progress& progress) {
  ETCDPP_TRY(env.make_directories(archive));
  wal::ChapterId id{owner.cluster_id, owner.node_id, 0};
  ETCDPP_ASSIGN(const auto names, env.list(archive));
  for (const std::string& name : names)
    if (const auto other = wal::parse_chapter_name(name); other && other->cluster_id == id.cluster_id && other->member_id == id.member_id) id.number = std::max(id.number, other->number);
  const auto at = [&](const wal::ChapterId& which) { return std::unique_ptr<Chapter>(new Chapter(env, archive + "/" + wal::chapter_name(which))); };
  if (id.number > 0) {
    auto present = at(id);
    ETCDPP_ASSIGN(const bool locked, present->lock());
    if (locked) {
      ETCDPP_TRY(present->remove_unfinished_files());
      ETCDPP_TRY(present->read());
      ETCDPP_ASSIGN(const bool continues, present->continues(log_directory, progress));
      if (continues) return present;
    }
  }
  while (true) {
    ++id.number;
    auto next = at(id);
    ETCDPP_TRY(env.make_directories(next->directory_));
    ETCDPP_ASSIGN(const bool locked, next->lock());
    if (!locked) continue;  // another process was quicker
    ETCDPP_TRY(env.sync_directory(archive));
    return next;
  }
}

base::Result<bool> Chapter::lock() {
  ETCDPP_ASSIGN(lock_, env_.open(path(kChapterLock), base::OpenMode::kCreate));
  const auto locked = lock_->lock(false);
  if (!locked && locked.error().code != base::EnvErrc::kLocked) return locked.error();
  return locked.has_value();
}

base::Result<base::TemporaryFile> Chapter::begin_file(const std::string& name) {
  std::string stem = name;
  for (unsigned n = 1; env_.exists(path(stem + ".tmp")); ++n) stem = name + "." + std::to_string(n);
  unfinished_.push_back(stem + ".tmp");
  std::string lines;
  for (const std::string& unfinished : unfinished_) lines += unfinished + "\n";
  ETCDPP_TRY(lock_->write_at(0, lines));
  return base::TemporaryFile::create(env_, path(stem), ".tmp");
}

base::Result<> Chapter::end_files() {
  unfinished_.clear();
  return lock_->truncate(0);
}

base::Result<> Chapter::remove_unfinished_files() {
  std::string text(kLongestChapterLock, '\0');
  ETCDPP_ASSIGN(const std::size_t size, lock_->read_at(0, text.data(), text.size()));
  std::istringstream lines(text.substr(0, size));
  for (std::string name; std::getline(lines, name);)
    if (name.ends_with(".tmp") && name.find_first_not_of("0123456789abcdef-.wltmp") == std::string::npos && env_.exists(path(name))) ETCDPP_TRY(env_.remove(path(name)));
  return end_files();
}

base::Result<> Chapter::read() {
  ETCDPP_ASSIGN(const auto names, env_.list(directory_));
  std::vector<std::pair<wal::SegmentId, std::uint64_t>> segments;
  for (const std::string& name : names) {
    if (const auto database = wal::parse_archived_database_name(name)) {
      // The names are sorted, so the last one is the newest.
      database_ = *database;
      ETCDPP_ASSIGN(database_size_, size_of(name));
    } else if (const auto segment = wal::parse_segment_name(name)) {
      ETCDPP_ASSIGN(const std::uint64_t size, size_of(name));
      segments.emplace_back(*segment, size);
    }
  }
  for (const auto& [id, size] : segments)
    if (id.index > database_) bytes_since_database_ += size;
  if (env_.exists(path(wal::kMomentsFile)))
    ETCDPP_TRY(wal::visit_moments(env_, path(wal::kMomentsFile), [this](const wal::Moment& moment) { if (moment.index > last_moment_.index) last_moment_ = moment; }));
  if (segments.empty()) return {};
  newest_ = segments.back().first;
  // A damaged copy does not tell how the log went on. The next segment then begins a new chapter.
  const auto facts = wal::read_segment(env_, path(wal::segment_name(*newest_)), *newest_);
  if (facts) checksum_ = facts->last_checksum;
  return {};
}

base::Result<std::uint64_t> Chapter::size_of(const std::string& name) const {
  ETCDPP_ASSIGN(const auto file, env_.open(path(name), base::OpenMode::kReadOnly));
  return file->size();
}

base::Result<bool> Chapter::continues(const std::string& log_directory, const Progress& progress) const {
  // A member never has fewer entries than before. If it does, it has begun again without its data.
  if (last_moment_.index > progress.index) return false;
  // Without a segment, no checksum tells whether the member has been restored since, with the same ids.
  const wal::Moment& opened = progress.opened;
  if (!newest_) return opened.index == 0 || (opened.index > database_ && (last_moment_.index == 0 || can_follow_each_other(last_moment_, opened)));
  ETCDPP_ASSIGN(const auto names, env_.list(log_directory));
  for (const std::string& name : names) {
    const auto id = wal::parse_segment_name(name);
    if (!id || id->sequence != newest_->sequence + 1) continue;
    const auto checksum = wal::first_checksum(env_, log_directory + "/" + name);
    return checksum && is_followed_by(*id, *checksum);
  }
  return false;
}

bool Chapter::is_followed_by(const wal::SegmentId& next, std::uint32_t first_checksum) const {
  return !newest_ || (next.sequence == newest_->sequence + 1 && first_checksum == checksum_);
}

void Chapter::add_segment(const wal::SegmentId& id, std::uint32_t last_checksum, std::uint64_t size) {
  newest_ = id;
  checksum_ = last_checksum;
  bytes_since_database_ += size;
}

void Chapter::add_database(std::uint64_t index, std::uint64_t size) {
  database_ = index;
  database_size_ = size;
  bytes_since_database_ = 0;
}

base::Result<> Chapter::add_moments(std::string_view lines) {
  ETCDPP_ASSIGN(const auto file, env_.open(path(wal::kMomentsFile), base::OpenMode::kCreate));
  ETCDPP_ASSIGN(std::uint64_t end, file->size());
  // A crash or a full disk may have cut off the last line.
  if (char last = '\n'; end > 0) {
    ETCDPP_ASSIGN(const std::size_t got, file->read_at(end - 1, &last, 1));
    if (got == 1 && last != '\n') {
      ETCDPP_TRY(file->write_at(end, "\n"));
      ++end;
    }
  }
  return file->write_at(end, lines);
}

}  // namespace etcdpp::server
