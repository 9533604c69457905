#include "staging.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/recovery/errc.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::recovery {

namespace {

constexpr const char* kSuffix = ".restoring";
constexpr const char* kPlaceInside = "/restoring";
constexpr const char* kLockName = "restore.lock";

std::string below(const std::string& directory, const std::string& name) {
  return directory + "/" + name;
}

std::string real_or_empty(base::Env& env, const std::string& path) {
  return path.empty() ? "" : real_path(env, path);
}

}  // namespace

Staging::Staging(base::Env& env, const std::string& data_dir, const std::string& wal_dir, First first,
                 const Neighbours& neighbours)
    : env_(env),
      data_dir_(real_path(env, data_dir)),
      member_dir_(real_path(env, wal::member_directory(data_dir_))),
      wal_dir_(real_path(env, base::DataPaths(data_dir_, wal_dir).wal_dir())),
      neighbours_{real_or_empty(env, neighbours.source), real_or_empty(env, neighbours.scratch)},
      first_(first),
      made_(env) {}

base::Result<std::unique_ptr<Staging>> Staging::create(base::Env& env, const std::string& data_dir,
                                                       const std::string& wal_dir, First first,
                                                       const Neighbours& neighbours) {
  std::unique_ptr<Staging> out(new Staging(env, data_dir, wal_dir, first, neighbours));
  ETCDPP_TRY(out->check_layout());
  for (const std::string& path : out->possible_places()) ETCDPP_TRY(out->remove_leftover(path));
  ETCDPP_TRY(out->check_targets());
  ETCDPP_TRY(out->take_places());
  return out;
}

base::Result<> Staging::check(base::Env& env, const std::string& data_dir, const std::string& wal_dir,
                              const Neighbours& neighbours) {
  const Staging staging(env, data_dir, wal_dir, First::kData, neighbours);
  ETCDPP_TRY(staging.check_layout());
  // What an interrupted restore has left is not in the way.
  for (const std::string& path : staging.possible_places())
    if (env.exists(path)) return {};
  return staging.check_targets();
}

std::vector<std::string> Staging::possible_places() const {
  return {data_dir_ + kSuffix, data_dir_ + kPlaceInside, member_dir_ + kPlaceInside, wal_dir_ + kSuffix,
          wal_dir_ + kPlaceInside};
}

std::string Staging::log_branch() const {
  if (!is_within(wal_dir_, data_dir_)) return "";
  const std::string rest = wal_dir_.substr(data_dir_.size() + 1);
  return rest.substr(0, rest.find('/'));
}

base::Result<> Staging::check_layout() const {
  for (const std::string& path : {data_dir_, member_dir_, wal_dir_}) ETCDPP_TRY(check_no_link(env_, path));
  const std::string needed[] = {below(member_dir_, base::DataPaths::kSnap), below(member_dir_, base::DataPaths::kOwn), data_dir_ + kSuffix,
                                data_dir_ + kPlaceInside,   member_dir_ + kPlaceInside,   below(data_dir_, kLockName)};
  for (const std::string& path : needed) {
    if (!is_within(path, wal_dir_) && !is_within(wal_dir_, path)) continue;
    return base::Error(std::make_error_code(std::errc::invalid_argument), "the log needs a directory for itself, and " +
                                                                              wal_dir_ + " would overlap with " + path +
                                                                              "; choose another --wal-dir");
  }
  return {};
}

base::Result<> Staging::check_unused(const std::string& directory, const std::string& advice) const {
  if (!env_.exists(directory)) return {};
  const auto names = env_.list(directory);
  if (!names) return base::Error(Errc::kExists, directory + " is no directory that can be read; " + advice);
  for (const std::string& name : *names) {
    const std::string path = real_path(env_, below(directory, name));
    if (name == kLostAndFound || path == neighbours_.scratch || path == wal_dir_) continue;
    // A link may lead back.
    const bool leads_on =
        is_within(path, directory) ? path != directory : path == member_dir_ && directory == data_dir_;
    if (!leads_on || !(path == member_dir_ || is_within(wal_dir_, path)))
      return base::Error(
          Errc::kExists,
          std::string(directory).append(" is not empty: it has ").append(name).append("; ").append(advice));
    ETCDPP_TRY(check_unused(path, advice));
  }
  return {};
}

base::Result<> Staging::check_targets() const {
  ETCDPP_TRY(check_unused(data_dir_, "choose another data directory with --data-dir, or move this one away"));
  return check_unused(wal_dir_, "choose another directory for the log with --wal-dir, or move this one away");
}

base::Result<> Staging::remove_leftover(const std::string& path) {
  if (!env_.exists(path)) return {};
  std::unique_ptr<base::File> lock;
  if (env_.exists(below(path, kLockName))) {
    ETCDPP_ASSIGN(lock, env_.open(below(path, kLockName), base::OpenMode::kReadWrite));
    if (auto locked = lock->lock(false); !locked) {
      if (locked.error().code != base::EnvErrc::kLocked) return locked;
      return base::Error(Errc::kBusy, path + " is in use; wait until the other restore has ended");
    }
  }
  // Earlier releases make a log under a name that ends with .tmp.
  const std::string branch = log_branch();
  const auto is_ours = [&](const std::string& name) {
    const std::string stem = name.ends_with(".tmp") ? name.substr(0, name.rfind('.')) : name;
    return lock && (name == kLockName || name == base::DataPaths::kMember || stem == base::DataPaths::kWal || (stem == branch && !stem.empty()));
  };
  const auto names = env_.list(path);
  if (!names || !std::ranges::all_of(*names, is_ours) || real_path(env_, path) != path ||
      is_within(neighbours_.source, path))
    return base::Error(Errc::kExists,
                       "a restore would work in " + path + ", but something else is there; move it away");
  removed_.push_back(path);
  return clear(path, std::move(lock));
}

base::Result<> Staging::clear(const std::string& path, std::unique_ptr<base::File> lock) {
  if (lock) ETCDPP_TRY(take_back(env_, *lock, {data_dir_, member_dir_, wal_dir_}));
  // The lock file is the first to come and the last to go, because it says whose place this is.
  ETCDPP_ASSIGN(const auto names, env_.list(path));
  for (const std::string& name : names)
    if (name != kLockName) ETCDPP_TRY(env_.remove_tree(below(path, name)));
  ETCDPP_TRY(env_.sync_directory(path));
  // On FUSE and NFS, a directory cannot be removed while a file in it is open.
  lock.reset();
  return env_.remove_tree(path);
}

base::Result<> Staging::take(Place& place, const std::string& path) {
  ETCDPP_TRY(made_.make(path));
  ETCDPP_ASSIGN(auto lock, env_.open(below(path, kLockName), base::OpenMode::kCreateNew));
  ETCDPP_TRY(lock->lock(false));
  place = {path, std::move(lock)};
  return env_.sync_directory(path);
}

base::Result<> Staging::take_places() {
  // Any directory that exists may be on another file system than its parent.
  const std::string branch = log_branch();
  const bool has_member = env_.exists(member_dir_);
  const bool together = !branch.empty() && !has_member && !env_.exists(below(data_dir_, branch));
  whole_ = together && !env_.exists(data_dir_);
  ETCDPP_TRY(take(data_, whole_ ? data_dir_ + kSuffix : (has_member ? member_dir_ : data_dir_) + kPlaceInside));
  if (together) {
    unfinished_log_ = data_.path + wal_dir_.substr(data_dir_.size());
    return {};
  }
  ETCDPP_TRY(take(log_, wal_dir_ + (env_.exists(wal_dir_) ? kPlaceInside : kSuffix)));
  unfinished_log_ = below(log_.path, base::DataPaths::kWal);
  return {};
}

Staging::~Staging() {
  // The notes in the place of the data speak of the place of the log, so that stays for as long as they do.
  if (data_.lock && !clear(data_.path, std::move(data_.lock))) return;
  if (log_.lock) static_cast<void>(clear(log_.path, std::move(log_.lock)));
}

base::Result<> Staging::plan(const std::string& from, const std::string& to, std::vector<Renaming>& renamings) const {
  ETCDPP_TRY(env_.sync_directory(from));
  if (!env_.exists(to)) {
    renamings.push_back({from, to});
    return {};
  }
  ETCDPP_ASSIGN(const auto names, env_.list(from));
  for (const std::string& name : names) renamings.push_back({below(from, name), below(to, name)});
  return {};
}

base::Result<> Staging::publish() {
  const std::string member = wal::member_directory(data_.path), branch = log_branch();
  std::vector<Renaming> data, log;
  ETCDPP_TRY(plan(member, member_dir_, data));
  ETCDPP_TRY(env_.sync_directory(data_.path));
  if (whole_) {
    data = {{data_.path, data_dir_}};
  } else if (log_.lock) {
    ETCDPP_TRY(plan(unfinished_log_, wal_dir_, log));
    ETCDPP_TRY(env_.sync_directory(log_.path));
  } else if (branch != base::DataPaths::kMember) {
    log = {{below(data_.path, branch), below(data_dir_, branch)}};
  }
  data.insert(first_ == First::kLog ? data.begin() : data.end(), log.begin(), log.end());
  ETCDPP_TRY(rename_all(env_, data, *data_.lock));
  // If the process ends here, a lock file or a place without data stays. Neither disturbs a member.
  data_.lock.reset();
  const bool log_has_place = std::exchange(log_.lock, nullptr) != nullptr;
  ETCDPP_TRY(env_.remove_tree(whole_ ? below(data_dir_, kLockName) : data_.path));
  if (log_has_place) ETCDPP_TRY(env_.remove_tree(log_.path));
  return env_.sync_directory(data_dir_);
}

}  // namespace etcdpp::recovery
