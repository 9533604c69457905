#include "scratch_directory.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <utility>

#include "offline_failure.h"

namespace etcdpp::ctl {
namespace {

constexpr const char* kLockName = "scratch.lock";
constexpr const char* kWorkName = "work";
constexpr auto kLookEvery = std::chrono::milliseconds(20);

/// Removes the directory if a killed process has left it, and nobody has used it for anything else.
base::Result<> remove_leftover(base::Env& env, const std::string& path, const std::vector<std::string>& inputs) {
  auto lock = env.open(path + "/" + kLockName, base::OpenMode::kReadWrite);
  if (!lock || recovery::real_path(env, path) != path) return {};
  if (auto locked = (*lock)->lock(false); !locked) {
    if (locked.error().code != base::EnvErrc::kLocked) return locked;
    return base::Error(std::make_error_code(std::errc::device_or_resource_busy), path + ": another process makes something in the same place; wait until it has ended");
  }
  ETCDPP_ASSIGN(const auto names, env.list(path));
  const auto is_ours = [](const std::string& name) { return name == kLockName || name == kWorkName; };
  const auto is_here = [&](const std::string& input) { return recovery::is_within(recovery::real_path(env, input), path); };
  if (!std::ranges::all_of(names, is_ours) || std::ranges::any_of(inputs, is_here)) return {};
  ETCDPP_TRY(env.remove_tree(path + "/" + kWorkName));
  lock->reset();
  return env.remove_tree(path);
}

}  // namespace

base::Result<std::unique_ptr<ScratchDirectory>> ScratchDirectory::create(const Purpose& purpose) {
  base::Env& env = base::posix_env();
  std::unique_ptr<ScratchDirectory> scratch(new ScratchDirectory(recovery::real_path(env, purpose.result)));
  const std::string& result = scratch->result_;
  const std::string inside = (result == "/" ? "" : result) + "/" + purpose.name, beside = "." + purpose.name;
  ETCDPP_TRY(recovery::check_no_link(env, result));
  for (const std::string& path : {inside, result + beside}) ETCDPP_TRY(remove_leftover(env, path, purpose.inputs));
  if (const auto taken = env.exists(result) ? scratch->take(inside, "") : scratch->take(result, beside); !taken) {
    const std::string why = "nothing can be written at " + purpose.result + "; choose another directory for the result (" + taken.error().message() + ")";
    std::error_code none;
    const std::string elsewhere = std::filesystem::temp_directory_path(none).string();
    if (!purpose.dry_run || none || !scratch->take(elsewhere + "/etcdppctl-" + std::to_string(::getpid()), beside)) return base::Error(taken.error().code, why);
    scratch->warning_ = "Warning: without --dry-run this would fail, because " + readable_message(why) + "\n";
  }
  scratch->watcher_ = std::jthread([directory = scratch.get()](const std::stop_token& stop) { directory->watch(stop); });
  return scratch;
}

base::Result<> ScratchDirectory::take(const std::string& stem, const std::string& suffix) {
  ETCDPP_TRY(parents_.make(base::parent_directory(stem)));
  ETCDPP_ASSIGN(base::TemporaryDirectory directory, base::TemporaryDirectory::create(env_, stem, suffix));
  ETCDPP_ASSIGN(lock_, env_.open(directory.path() + "/" + kLockName, base::OpenMode::kCreateNew));
  ETCDPP_TRY(lock_->lock(false));
  path_ = directory.path() + "/" + kWorkName;
  ETCDPP_TRY(env_.make_new_directory(path_));
  directory_.emplace(std::move(directory));
  return {};
}

ScratchDirectory::~ScratchDirectory() {
  // This can take long, so it happens while the lock still keeps other processes away.
  if (directory_) static_cast<void>(without_interruption([this] { return env_.remove_tree(path_); }));
  interruption_.pass_on_at_end();
}

base::Result<> ScratchDirectory::publish(const std::string& finished) const {
  if (!env_.exists(result_)) {
    ETCDPP_TRY(env_.rename_to_new(finished, result_));
    return env_.sync_directory(base::parent_directory(result_));
  }
  ETCDPP_ASSIGN(const auto names, env_.list(finished));
  for (std::size_t done = 0; done < names.size(); ++done) {
    auto renamed = env_.rename_to_new(finished + "/" + names[done], result_ + "/" + names[done]);
    if (renamed) continue;
    for (std::size_t i = 0; i < done; ++i) static_cast<void>(env_.rename(result_ + "/" + names[i], finished + "/" + names[i]));
    return renamed;
  }
  return env_.sync_directory(result_);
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
  ::execl("/bin/sh", "sh", "-c", "trap '' INT TERM HUP; rm -rf -- \"$1\"; trap - INT TERM HUP; kill -$2 $$", "sh", outer_path().c_str(), number.c_str(), nullptr);
  static_cast<void>(env_.remove_tree(outer_path()));
  ::_exit(128 + signal);
}

}  // namespace etcdpp::ctl
