#include "directory_store.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <etcdpp/base/temporary.h>
#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {
namespace {

constexpr std::string_view kUnfinishedSuffix = ".part";
constexpr std::size_t kFilePiece = 1u << 20;

bool is_absence(const base::Error& error) {
  return error.code == std::errc::no_such_file_or_directory;
}

base::Result<> make_durable_directories(base::Env& env, const std::string& path) {
  if (env.exists(path)) return {};
  const std::string parent = base::parent_directory(path);
  if (parent != path) ETCDPP_TRY(make_durable_directories(env, parent));
  ETCDPP_TRY(env.make_directories(path));
  return env.sync_directory(parent);
}

/// Each MiB is synced separately, because a member's log may be on the same disk, and would wait for one long sync.
class NewFile final : public packing::Sink {
 public:
  NewFile(std::string path, base::TemporaryFile file, const StoreOptions& options)
      : path_(std::move(path)), file_(std::move(file)), options_(options) {}

  base::Result<> write(base::BytesView bytes) override {
    gathered_ += bytes;
    if (gathered_.size() < kFilePiece) return {};
    ETCDPP_TRY(flush());
    return file_.file().sync_data();
  }
  base::Result<> finish() override {
    ETCDPP_TRY(flush());
    return file_.publish_over(path_);
  }

 private:
  base::Result<> flush() {
    if (options_.cancelled()) return base::Error(Errc::kCancelled, path_);
    ETCDPP_TRY(file_.file().write_at(written_, gathered_));
    written_ += gathered_.size();
    gathered_.clear();
    return {};
  }

  const std::string path_;
  base::TemporaryFile file_;
  const StoreOptions& options_;
  base::Bytes gathered_;
  std::uint64_t written_ = 0;
};

class DirectoryStore final : public Store {
 public:
  DirectoryStore(const std::string& path, StoreOptions options)
      : root_(path.empty() || path.ends_with('/') ? path : path + '/'),
        options_(std::move(options)),
        env_(*options_.env) {}

  std::string address(const std::string& name) const override { return root_ + name; }

  base::Result<std::unique_ptr<packing::Sink>> put(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    const std::string path = address(name);
    ETCDPP_TRY(make_durable_directories(env_, base::parent_directory(path)));
    ETCDPP_ASSIGN(base::TemporaryFile file, base::TemporaryFile::create(env_, path, kUnfinishedSuffix));
    return std::unique_ptr<packing::Sink>(std::make_unique<NewFile>(path, std::move(file), options_));
  }

  base::Result<> get(const std::string& name, packing::Sink& into, const Progress& progress) override {
    ETCDPP_TRY(check_name(name));
    const auto file = env_.open(address(name), base::OpenMode::kReadOnly);
    if (!file) return is_absence(file.error()) ? base::Error(Errc::kNotFound, address(name)) : file.error();
    ETCDPP_ASSIGN(const std::uint64_t size, (*file)->size());
    base::Bytes piece(std::min<std::uint64_t>(size, kFilePiece), '\0');
    for (std::uint64_t done = 0;;) {
      if (options_.cancelled()) return base::Error(Errc::kCancelled, address(name));
      ETCDPP_ASSIGN(const std::size_t got, (*file)->read_at(done, piece.data(), piece.size()));
      if (got == 0) return done == size ? into.finish() : base::Error(Errc::kChanged, address(name));
      ETCDPP_TRY(into.write({piece.data(), got}));
      done += got;
      if (progress) progress(done, size);
    }
  }

  base::Result<> list(const std::string& prefix, const Visit& visit) override { return walk("", prefix, visit); }

  base::Result<> remove(const std::string& name) override {
    ETCDPP_TRY(check_name(name));
    const auto removed = env_.remove(address(name));
    return !removed && is_absence(removed.error()) ? base::Result<>() : removed;
  }

  std::unique_ptr<Store> clone(std::function<bool()> cancelled) const override {
    StoreOptions options = options_;
    options.cancelled = std::move(cancelled);
    return std::make_unique<DirectoryStore>(root_, std::move(options));
  }

 private:
  /// `folder` is empty or ends with "/". The kernel limits the depth, also that of links which form a circle.
  base::Result<> walk(const std::string& folder, const std::string& prefix, const Visit& visit) {
    if (options_.cancelled()) return base::Error(Errc::kCancelled, address(folder));
    const auto entries = env_.list(address(folder) + '.');
    if (!entries) return is_absence(entries.error()) ? base::Result<>() : entries.error();
    std::vector<std::string> names;
    for (const std::string& entry : *entries) {
      const std::string name = folder + entry;
      if (entry == "lost+found" || !(name.starts_with(prefix) || prefix.starts_with(name + '/'))) continue;
      if (env_.exists(address(name) + '/'))
        names.push_back(name + '/');
      else if (name.starts_with(prefix) && !name.ends_with(kUnfinishedSuffix))
        names.push_back(name);
    }
    std::ranges::sort(names);
    for (const std::string& name : names)
      ETCDPP_TRY(name.ends_with('/') ? walk(name, prefix, visit) : visit_file(name, visit));
    return {};
  }

  base::Result<> visit_file(const std::string& name, const Visit& visit) {
    const auto file = env_.open(address(name), base::OpenMode::kReadOnly);
    if (!file && is_absence(file.error())) return {};
    // A file that cannot be read is still listed, as in a bucket. Only get() fails for it.
    Object object{name, file ? (*file)->size().value_or(0) : 0};
    struct stat status = {};
    if (::stat(address(name).c_str(), &status) == 0)
      object.modified_milliseconds = status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000;
    return visit(object);
  }

  const std::string root_;
  const StoreOptions options_;
  base::Env& env_;
};

}  // namespace

std::unique_ptr<Store> open_directory(const std::string& path, const StoreOptions& options) {
  return std::make_unique<DirectoryStore>(path, options);
}

}  // namespace etcdpp::objects
