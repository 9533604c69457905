#include <etcdpp/recovery/volumes.h>

#include <filesystem>
#include <system_error>

#include <etcdpp/base/temporary.h>

namespace etcdpp::recovery {

namespace {

constexpr int kMaxLinks = 16;

/// Replaces all links in the path, also a last one whose target is not there yet.
std::filesystem::path without_links(std::filesystem::path path) {
  for (int links = 0; links < kMaxLinks; ++links) {
    std::error_code error;
    std::filesystem::path resolved = std::filesystem::weakly_canonical(path, error);
    if (error) break;
    path = resolved.has_filename() ? resolved : resolved.parent_path();
    const std::filesystem::path target = path.parent_path() / std::filesystem::read_symlink(path, error);
    // If more than the last name is missing, its disk is probably not mounted.
    if (error || !std::filesystem::exists(base::parent_directory(target.string()), error)) break;
    path = target;
  }
  return path;
}

}  // namespace

std::string real_path(base::Env& env, const std::string& path) {
  std::error_code error;
  const std::filesystem::path here = std::filesystem::current_path(error);
  // A process may work in a directory that it could not reach from the root, for example after `sudo -u`.
  const bool reachable = !error && std::filesystem::exists(here, error);
  std::filesystem::path whole = reachable ? here / path : std::filesystem::path(path);
  // Only the Env of the system has links.
  if (&env == &base::posix_env() && whole.is_absolute()) whole = without_links(whole);
  std::string out = whole.lexically_normal().string();
  while (out.size() > 1 && out.back() == '/') out.pop_back();
  return out;
}

bool is_within(std::string_view path, std::string_view directory) {
  if (!path.starts_with(directory)) return false;
  return path.size() == directory.size() || directory == "/" || path[directory.size()] == '/';
}

base::Result<> check_no_link(base::Env& env, const std::string& path) {
  std::error_code unknown;
  if (&env != &base::posix_env() || !std::filesystem::is_symlink(path, unknown)) return {};
  return base::Error(std::make_error_code(std::errc::no_such_file_or_directory),
                     path + " is a link that leads nowhere; mount its disk, or choose another directory");
}

NewDirectories::~NewDirectories() {
  for (; !made_.empty(); made_.pop_back()) {
    const auto names = env_.list(made_.back());
    if (names && names->empty()) static_cast<void>(env_.remove_tree(made_.back()));
  }
}

base::Result<> NewDirectories::make(const std::string& path) {
  const std::string parent = base::parent_directory(path);
  if (env_.exists(path) || parent == path) return {};
  ETCDPP_TRY(make(parent));
  ETCDPP_TRY(check_no_link(env_, path));
  const base::Result<> made = env_.make_new_directory(path);
  if (made) {
    made_.push_back(path);
    return env_.sync_directory(parent);
  }
  // Another process may have been quicker.
  return made.error().code == std::errc::file_exists ? base::Result<>() : made;
}

}  // namespace etcdpp::recovery
