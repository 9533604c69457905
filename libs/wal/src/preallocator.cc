#include <etcdpp/wal/preallocator.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/base/no_space.h>
#include <etcdpp/base/remove_in_pieces.h>

#include "unbegun_segment.h"

namespace etcdpp::wal {

namespace {

// Each piece is synced separately, so that the syncs of the log do not have to wait for the whole file.
constexpr std::size_t kZeroPiece = 1 << 20;
// Linux caches a large write as one unit, and would then count all of it as written by each later sync of the log.
constexpr std::size_t kZeroWrite = 16 << 10;

constexpr std::size_t kProbeWrite = 4096;
constexpr std::size_t kProbeRounds = 16;
constexpr base::Duration kProbeTime = std::chrono::milliseconds(200);

base::Result<> fill_with_zeros(base::File& file, std::uint64_t size) {
  const std::string zeros(kZeroWrite, '\0');
  for (std::uint64_t at = 0; at < size;) {
    const std::string_view some = std::string_view(zeros).substr(0, static_cast<std::size_t>(size - at));
    ETCDPP_TRY(file.write_at(at, some));
    at += some.size();
    if (at % kZeroPiece == 0 || at == size) ETCDPP_TRY(file.sync_data());
  }
  return {};
}

bool is_blank_segment(base::Env& env, const std::string& path, std::uint64_t segment_size) {
  const auto file = env.open(path, base::OpenMode::kReadWrite);
  return file && (*file)->size().value_or(0) == segment_size && only_zeros_behind(**file, 0).value_or(false);
}

}  // namespace

Preallocator::Preallocator(base::Env& env, std::string directory, std::uint64_t segment_size)
    : env_(env), directory_(std::move(directory)), segment_size_(segment_size) {}

Preallocator::~Preallocator() {
  // On a disk that is nearly full, the file stays for the next start, which might not get its blocks back.
  if (!ready_ || env_.free_space(directory_).value_or(0) < segment_size_) return;
  ready_->file.reset();
  static_cast<void>(base::remove_in_pieces(env_, ready_->path));
}

bool Preallocator::probe(const base::Clock& clock) {
  const auto quicker = zeros_are_quicker(clock);
  // If the disk cannot even be measured, its error will soon be noticed elsewhere.
  write_zeros_ = quicker && *quicker;
  std::unique_lock lock(mutex_);
  if (!write_zeros_ || !ready_) return write_zeros_;
  // A file that was made before the probe gets its zeros now. If that fails, the next step makes another one.
  std::optional<Prepared> early = std::exchange(ready_, std::nullopt);
  making_ = true;
  lock.unlock();
  if (!fill_with_zeros(*early->file, segment_size_)) {
    static_cast<void>(env_.remove(early->path));
    early.reset();
  }
  lock.lock();
  making_ = false;
  ready_ = std::move(early);
  changed_.notify_all();
  return true;
}

base::Result<bool> Preallocator::zeros_are_quicker(const base::Clock& clock) {
  const std::string paths[] = {directory_ + "/probe-allocated.tmp", directory_ + "/probe-zeros.tmp"};
  std::unique_ptr<base::File> files[2];
  std::vector<base::Duration> times[2];
  const auto measure = [&]() -> base::Result<> {
    for (int i = 0; i < 2; ++i) {
      ETCDPP_ASSIGN(files[i], env_.open(paths[i], base::OpenMode::kCreateTruncate, 0600));
      if (i == 0) ETCDPP_TRY(files[i]->allocate(kProbeRounds * kProbeWrite));
      else ETCDPP_TRY(fill_with_zeros(*files[i], kProbeRounds * kProbeWrite));
      ETCDPP_TRY(files[i]->sync_all());
    }
    const std::string bytes(kProbeWrite, 'p');
    const base::Instant begin = clock.now();
    // The two kinds are measured in turn, so that other work of the disk affects both.
    for (std::size_t round = 0; round < kProbeRounds && clock.now() - begin < kProbeTime; ++round) {
      for (int i = 0; i < 2; ++i) {
        const base::Instant before = clock.now();
        ETCDPP_TRY(files[i]->write_at(round * kProbeWrite, bytes));
        ETCDPP_TRY(files[i]->sync_data());
        times[i].push_back(clock.now() - before);
      }
    }
    return {};
  };
  const auto measured = measure();
  for (int i = 0; i < 2; ++i) {
    if (files[i]) static_cast<void>(env_.remove(paths[i]));
  }
  ETCDPP_TRY(measured);
  // A paused thread may have used up the time before the first round.
  if (times[0].empty()) return false;
  for (auto& each : times) std::sort(each.begin(), each.end());
  const base::Duration allocated = times[0][times[0].size() / 2];
  const base::Duration zeros = times[1][times[1].size() / 2];
  // Writing zeros takes time as well, so the difference must be clear.
  return zeros * 5 < allocated * 4;
}

bool Preallocator::step() {
  std::unique_lock lock(mutex_);
  if (ready_ || making_ || failed_) return false;
  making_ = true;
  lock.unlock();
  auto made = make();
  lock.lock();
  making_ = false;
  if (made) ready_ = std::move(*made);
  else failed_ = true;
  changed_.notify_all();
  return true;
}

bool Preallocator::wait(std::stop_token stop) {
  std::unique_lock lock(mutex_);
  return changed_.wait(lock, stop, [this]() ETCDPP_WITH_LOCK(mutex_) { return !ready_ && !making_ && !failed_; });
}

bool Preallocator::wait_for(std::stop_token stop, base::Duration longest) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, stop, longest, [this]() ETCDPP_WITH_LOCK(mutex_) { return !ready_ && !making_ && !failed_; });
  return !stop.stop_requested();
}

void Preallocator::try_again() {
  {
    const std::lock_guard lock(mutex_);
    if (lacks_space_) failed_ = false;
  }
  step();
}

base::Result<Preallocator::Prepared> Preallocator::take() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this]() ETCDPP_WITH_LOCK(mutex_) { return !making_; });
  if (ready_) {
    Prepared prepared = std::move(*ready_);
    ready_.reset();
    changed_.notify_all();
    return prepared;
  }
  making_ = true;
  failed_ = false;
  lock.unlock();
  auto made = make();
  lock.lock();
  making_ = false;
  changed_.notify_all();
  return made;
}

base::Result<Preallocator::Prepared> Preallocator::make() {
  if (count_ == 0 && env_.exists(directory_ + "/1.tmp") && !env_.exists(directory_ + "/0.tmp")) count_ = 1;
  const std::string path = directory_ + "/" + std::to_string(count_ % 2) + ".tmp";
  auto prepared = make_at(path);
  const auto had_no_space = [&prepared] { return !prepared && base::is_no_space(prepared.error()); };
  // A process that was killed may have left its file under the other name.
  if (had_no_space() && count_ == 0 && env_.remove(directory_ + "/1.tmp")) prepared = make_at(path);
  lacks_space_ = had_no_space();
  if (prepared) ++count_;
  // The next attempt uses a new file. A sync that has failed is not repeated on the same one.
  else static_cast<void>(env_.remove(path));
  return prepared;
}

base::Result<Preallocator::Prepared> Preallocator::make_at(const std::string& path) {
  Prepared prepared{path, nullptr};
  // The file of an earlier process keeps its blocks, unless a crash has left data in it or it belongs to another user.
  if (env_.exists(path) && !is_blank_segment(env_, path, segment_size_)) ETCDPP_TRY(env_.remove(path));
  ETCDPP_ASSIGN(prepared.file, env_.open(path, base::OpenMode::kCreate, 0600));
  ETCDPP_TRY(prepared.file->lock(false));
  ETCDPP_TRY(prepared.file->allocate(segment_size_));
  if (write_zeros_) ETCDPP_TRY(fill_with_zeros(*prepared.file, segment_size_));
  // The sync is done here, so that the first sync of the segment does not include the allocation.
  ETCDPP_TRY(prepared.file->sync_all());
  return prepared;
}

}  // namespace etcdpp::wal
