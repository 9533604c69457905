#include "scratch_directory.h"

#include <unistd.h>

#include <chrono>
#include <csignal>

namespace etcdpp::ctl {
namespace {

constexpr const char* kLockFile = "/scratch.lock";
constexpr auto kLookEvery = std::chrono::milliseconds(20);

/// Removes what is in the directory, except the lock file.
base::Result<> clear(base::Env& env, const std::string& path) {
  ETCDPP_ASSIGN(const auto names, env.list(path));
  for (const std::string& name : names)
    if ("/" + name != kLockFile) ETCDPP_TRY(env.remove_tree(path + "/" + name));
  return {};
}

}  // namespace

base::Result<std::unique_ptr<ScratchDirectory>> ScratchDirectory::create(const std::string& path) {
  base::Env& env = base::posix_env();
  if (const auto names = env.list(path); names && !names->empty() && !env.exists(path + kLockFile))
    return base::Error(std::make_error_code(std::errc::file_exists), path + " is needed for unfinished files; move it away, or choose another place for the result");
  std::unique_ptr<ScratchDirectory> scratch(new ScratchDirectory(path));
  ETCDPP_TRY(env.make_directories(path));
  ETCDPP_ASSIGN(auto lock, env.open(path + kLockFile, base::OpenMode::kCreate));
  if (auto locked = lock->lock(false); !locked) {
    if (locked.error().code != base::EnvErrc::kLocked) return locked.error();
    return base::Error(std::make_error_code(std::errc::device_or_resource_busy), path + ": another process makes something in the same place; wait until it has ended");
  }
  scratch->lock_ = std::move(lock);
  ETCDPP_TRY(clear(env, path));
  scratch->watcher_ = std::jthread([directory = scratch.get()](const std::stop_token& stop) { directory->watch(stop); });
  return scratch;
}

ScratchDirectory::~ScratchDirectory() {
  watcher_ = {};
  // Another process has the directory if this one does not hold the lock.
  if (lock_) static_cast<void>(base::posix_env().remove_tree(path_));
}

base::Result<> ScratchDirectory::without_interruption(const std::function<base::Result<>()>& work) {
  const std::lock_guard busy(busy_);
  return work();
}

void ScratchDirectory::watch(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (const int signal = interruption_.signal()) {
      const std::lock_guard busy(busy_);
      end_by(signal);
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

void ScratchDirectory::end_by(int signal) const {
  // The other threads may be writing to the directory. A new program in this process ends them, and then removes it.
  const std::string number = std::to_string(signal);
  ::execl("/bin/sh", "sh", "-c", "trap '' INT TERM HUP; rm -rf -- \"$1\"; trap - INT TERM HUP; kill -$2 $$", "sh", path_.c_str(), number.c_str(), nullptr);
  static_cast<void>(base::posix_env().remove_tree(path_));
  ::_exit(128 + signal);
}

}  // namespace etcdpp::ctl
