#include <etcdpp/repair/promises.h>

#include <etcdpp/base/assert.h>
#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/no_space.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/repair/errc.h>
#include <etcdpp/repair/known_loss.h>
#include <etcdpp/wal/layout.h>

#include "promises_codec.h"

namespace etcdpp::repair {

namespace {

constexpr std::size_t kCopies = 2;

struct Newest {
  std::optional<Copy> copy;
  /// Which of the two copies in its file it is.
  std::size_t place = 0;
};

base::Result<> read_copies(base::Env& env, const std::string& path, Newest& newest) {
  if (!env.exists(path)) return {};
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kReadOnly));
  ETCDPP_TRY(file->drop_cache());  // a failed sync leaves pages there that the disk does not have
  for (std::size_t place = 0; place < kCopies; ++place) {
    base::Bytes bytes(kCopyBytes, '\0');
    const auto read = file->read_at(place * kCopyBytes, bytes.data(), bytes.size());
    if (!read && !base::is_corrupt_or_unreadable(read.error())) return read.error();
    std::optional<Copy> copy = read ? decode_copy(bytes) : std::nullopt;
    if (copy && copy->format > kPromisesFormat) return base::Error(Errc::kNewerFormat, path);
    if (copy && (!newest.copy || copy->generation > newest.copy->generation)) newest = {std::move(copy), place};
  }
  return {};
}

/// Beside `member/LOST`, the file `REFILLING` does not imply a floor.
bool expects_floor(base::Env& env, const std::string& data_dir) {
  return is_refilling(env, data_dir) && !KnownLoss(env, data_dir, {}).promises_are_outdated();
}

base::Result<Newest> read_newest(base::Env& env, const std::string& data_dir) {
  Newest newest;
  ETCDPP_TRY(read_copies(env, promises_path(data_dir), newest));
  ETCDPP_TRY(read_copies(env, refilling_path(data_dir), newest));
  if (expects_floor(env, data_dir) && !(newest.copy && newest.copy->promises.floor))
    return base::Error(Errc::kFloorLost, promises_path(data_dir) + " and " + refilling_path(data_dir));
  return newest;
}

base::Result<> write_copies(base::File& file, std::size_t first, base::BytesView bytes) {
  ETCDPP_ASSERT(bytes.size() == kCopyBytes, "one copy must not overwrite the other");
  for (std::size_t i = 0; i < kCopies; ++i) {
    ETCDPP_TRY(file.write_at((first + i) % kCopies * kCopyBytes, bytes));
    ETCDPP_TRY(file.sync_data());
  }
  return {};
}

std::string restored_path(const std::string& data_dir) {
  return base::DataPaths(data_dir).restored();
}

}  // namespace

std::string_view to_string(Method method) {
  constexpr std::array<std::string_view, kMethods.size()> kNames = {"refill", "replay", "rewrite-log"};
  return kNames[static_cast<std::size_t>(method)];
}

std::string promises_path(const std::string& data_dir) {
  return base::DataPaths(data_dir).promises();
}

std::string refilling_path(const std::string& data_dir) {
  return base::DataPaths(data_dir).refilling();
}

base::Result<std::optional<Promises>> read_promises(base::Env& env, const std::string& data_dir) {
  ETCDPP_ASSIGN(const auto file, PromiseFile::open(env, data_dir));
  return file->promises();
}

base::Result<> retire_promises(base::Env& env, const std::string& data_dir) {
  if (is_refilling(env, data_dir))
    return base::Error(Errc::kRefilling, data_dir).with_next_step("let etcdppd run on it until it serves clients");
  const std::string path = promises_path(data_dir);
  if (!env.exists(path)) return {};
  ETCDPP_TRY(env.rename(path, path + ".kept"));
  return env.sync_directory(wal::own_directory(data_dir));
}

base::Result<std::unique_ptr<PromiseFile>> PromiseFile::open(base::Env& env, const std::string& data_dir) {
  ETCDPP_ASSIGN(Newest newest, read_newest(env, data_dir));
  std::unique_ptr<PromiseFile> file(new PromiseFile(env, data_dir));
  if (newest.copy) {
    file->promises_ = std::move(newest.copy->promises);
    file->generation_ = newest.copy->generation;
    file->first_copy_ = (newest.place + 1) % kCopies;
  }
  return file;
}

base::Result<> PromiseFile::write(Promises promises) {
  // The fence is removed first, because a fence without a floor causes another refill.
  if (promises_ && promises_->floor && !promises.floor)
    ETCDPP_TRY(KnownLoss(env_, data_dir_, promises.wal_dir).remove_fence());
  promises_ = std::move(promises);
  base::Result<> written = write_files();
  if (written || !base::is_no_space(written.error()) || promises_->floor || promises_->underway) return written;
  file_.reset();
  if (!env_.exists(promises_path(data_dir_))) return {};
  ETCDPP_TRY(env_.remove(promises_path(data_dir_)));
  return env_.sync_directory(wal::own_directory(data_dir_));
}

// REFILLING is created after the floor is stored, and removed before it. If it exists alone, the floor was lost.
base::Result<> PromiseFile::write_files() {
  const std::string member = wal::member_directory(data_dir_), own = wal::own_directory(data_dir_);
  if (!promises_->floor && expects_floor(env_, data_dir_)) {
    ETCDPP_TRY(env_.remove(refilling_path(data_dir_)));
    ETCDPP_TRY(env_.sync_directory(member));
  }
  if (!file_) {
    ETCDPP_TRY(env_.make_directories(own));
    ETCDPP_ASSIGN(file_, env_.open(promises_path(data_dir_), base::OpenMode::kCreate));
    ETCDPP_TRY(file_->sync_data());  // the copy that was read must be durable before the other one is overwritten
    ETCDPP_TRY(env_.sync_directory(own));
    ETCDPP_TRY(env_.sync_directory(member));
  }
  const base::Bytes bytes = encode_copy({.generation = ++generation_, .promises = *promises_});
  ETCDPP_TRY(write_copies(*file_, first_copy_, bytes));
  if (!promises_->floor) return {};
  ETCDPP_ASSIGN(const auto mark, env_.open(refilling_path(data_dir_), base::OpenMode::kCreate));
  ETCDPP_TRY(write_copies(*mark, 0, bytes));
  ETCDPP_TRY(env_.sync_directory(member));
  return KnownLoss(env_, data_dir_, promises_->wal_dir).fence();
}

base::Result<> mark_restored(base::Env& env, const std::string& data_dir) {
  ETCDPP_ASSIGN(const auto file, env.open(restored_path(data_dir), base::OpenMode::kCreate));
  ETCDPP_TRY(file->sync_all());
  return env.sync_directory(wal::member_directory(data_dir));
}

bool was_restored(base::Env& env, const std::string& data_dir) {
  return env.exists(restored_path(data_dir));
}

}  // namespace etcdpp::repair
