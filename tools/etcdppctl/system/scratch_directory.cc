#include "scratch_directory.h"

#include <algorithm>
#include <utility>

#include "offline_failure.h"

namespace etcdpp::ctl {
namespace {

constexpr const char* kLockName = "scratch.lock";
constexpr const char* kWorkName = "work";  // It sorts after the lock file, so it is removed before it.

/// Removes the directory if a killed process has left it, and nobody has used it for anything else.
base::Result<> remove_leftover(base::Env& env, const std::string& path, const std::vector<std::string>& inputs) {
  auto lock = env.open(path + "/" + kLockName, base::OpenMode::kReadWrite);
  if (!lock || recovery::real_path(env, path) != path) return {};
  if (auto locked = (*lock)->lock(false); !locked) {
    if (locked.error().code != base::EnvErrc::kLocked) return locked;
    return base::Error(std::make_error_code(std::errc::device_or_resource_busy), path + ": another process makes something in the same place; wait until it has ended");
  }
  // The child of the killed process may be removing it too.
  const auto names = env.list(path);
  const auto is_ours = [](const std::string& name) { return name == kLockName || name == kWorkName; };
  const auto is_here = [&](const std::string& input) { return recovery::is_within(recovery::real_path(env, input), path); };
  if (!names || !std::ranges::all_of(*names, is_ours) || std::ranges::any_of(inputs, is_here)) return {};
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
  scratch->interruption_.defer();
  if (const auto taken = env.exists(result) ? scratch->take(inside, "") : scratch->take(result, beside); !taken) {
    const std::string why = "nothing can be written at " + purpose.result + "; choose another directory for the result (" + taken.error().message() + ")";
    if (!purpose.dry_run || !scratch->take(base::temporary_stem("etcdppctl"), beside)) return base::Error(taken.error().code, why);
    scratch->warning_ = "Warning: without --dry-run this would fail, because " + readable_message(why) + "\n";
  }
  scratch->interruption_.resume();
  return scratch;
}

base::Result<std::unique_ptr<ScratchDirectory>> ScratchDirectory::in_tmpdir(const std::string& name, const std::vector<std::string>& inputs) {
  const std::string stem = base::temporary_stem("etcdppctl");
  auto scratch = create({.result = stem, .name = name, .inputs = inputs});
  if (scratch) return scratch;
  return base::Error(scratch.error().code, "no working copy can be made in " + base::parent_directory(stem)).with_next_step("name another directory in TMPDIR");
}

base::Result<> ScratchDirectory::take(const std::string& stem, const std::string& suffix) {
  ETCDPP_TRY(parents_.make(base::parent_directory(stem)));
  ETCDPP_ASSIGN(auto directory, base::WorkDirectory::create(stem, suffix));
  ETCDPP_ASSIGN(lock_, env_.open(directory->path() + "/" + kLockName, base::OpenMode::kCreateNew));
  ETCDPP_TRY(lock_->lock(false));
  path_ = directory->path() + "/" + kWorkName;
  ETCDPP_TRY(env_.make_new_directory(path_));
  directory_ = std::move(directory);
  return {};
}

ScratchDirectory::~ScratchDirectory() {
  interruption_.defer();
  // This can take long, so it happens while the lock still keeps other processes away.
  if (directory_) static_cast<void>(env_.remove_tree(path_));
  // FUSE and NFS cannot remove a directory with an open file.
  lock_.reset();
  directory_.reset();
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
  interruption_.defer();
  base::Result<> done = work();
  interruption_.resume();
  return done;
}

}  // namespace etcdpp::ctl
