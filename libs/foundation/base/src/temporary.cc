#include <etcdpp/base/temporary.h>

#include <utility>

namespace etcdpp::base {

namespace {

constexpr int kMaxTemporaryNames = 10'000;

std::string_view without_final_slashes(std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  return path;
}

/// Calls `make` with one name after the other until it does not fail with EEXIST, and returns that name.
template <typename Make>
Result<std::string> claim_name(std::string_view stem, std::string_view suffix, Make make) {
  const std::string prefix(without_final_slashes(stem));
  for (int attempt = 0; attempt < kMaxTemporaryNames; ++attempt) {
    std::string path = attempt == 0 ? prefix : prefix + "." + std::to_string(attempt);
    path += suffix;
    Result<> made = make(path);
    if (made) return path;
    if (made.error().code != std::errc::file_exists) return std::move(made.error());
  }
  return Error(std::make_error_code(std::errc::file_exists),
               prefix + ".*" + std::string(suffix) + ": no name is free for a temporary file; remove old ones");
}

}  // namespace

std::string parent_directory(std::string_view path) {
  path = without_final_slashes(path);
  const std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  return std::string(without_final_slashes(path.substr(0, slash + 1)));
}

TemporaryFile::TemporaryFile(Env& env, std::string path, std::unique_ptr<File> file)
    : env_(env), path_(std::move(path)), file_(std::move(file)) {}

TemporaryFile::TemporaryFile(TemporaryFile&& other) noexcept
    : env_(other.env_),
      path_(std::move(other.path_)),
      file_(std::move(other.file_)),
      owned_(std::exchange(other.owned_, false)) {}

TemporaryFile::~TemporaryFile() {
  if (owned_) static_cast<void>(env_.remove(path_));
}

Result<TemporaryFile> TemporaryFile::create(Env& env, const std::string& stem, std::string_view suffix,
                                            unsigned permissions) {
  std::unique_ptr<File> file;
  const auto open = [&](const std::string& name) -> Result<> {
    ETCDPP_ASSIGN(file, env.open(name, OpenMode::kCreateNew, permissions));
    return {};
  };
  ETCDPP_ASSIGN(std::string path, claim_name(stem, suffix, open));
  return TemporaryFile(env, std::move(path), std::move(file));
}

Result<> TemporaryFile::publish(const std::string& target) {
  ETCDPP_TRY(file_->sync_all());
  ETCDPP_TRY(env_.rename_to_new(path_, target));
  owned_ = false;
  return env_.sync_directory(parent_directory(target));
}

Result<> TemporaryFile::publish_over(const std::string& target) {
  ETCDPP_TRY(file_->sync_all());
  ETCDPP_TRY(env_.rename(path_, target));
  owned_ = false;
  return env_.sync_directory(parent_directory(target));
}

TemporaryDirectory::TemporaryDirectory(Env& env, std::string path) : env_(env), path_(std::move(path)) {}

TemporaryDirectory::TemporaryDirectory(TemporaryDirectory&& other) noexcept
    : env_(other.env_), path_(std::move(other.path_)), owned_(std::exchange(other.owned_, false)) {}

TemporaryDirectory::~TemporaryDirectory() {
  if (owned_) static_cast<void>(env_.remove_tree(path_));
}

Result<TemporaryDirectory> TemporaryDirectory::create(Env& env, const std::string& stem, std::string_view suffix,
                                                      unsigned permissions) {
  const auto make = [&](const std::string& name) { return env.make_new_directory(name, permissions); };
  ETCDPP_ASSIGN(std::string path, claim_name(stem, suffix, make));
  return TemporaryDirectory(env, std::move(path));
}

Result<> TemporaryDirectory::publish(const std::string& target) {
  ETCDPP_TRY(env_.sync_directory(path_));
  ETCDPP_TRY(env_.rename(path_, std::string(without_final_slashes(target))));
  owned_ = false;
  return env_.sync_directory(parent_directory(target));
}

}  // namespace etcdpp::base
