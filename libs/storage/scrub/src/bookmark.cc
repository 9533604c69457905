// The file has the time (8 bytes, little-endian), the segment plus one or 0 (8 bytes), the tree, a zero, and the key.
#include <etcdpp/base/data_paths.h>
#include <etcdpp/scrub/bookmark.h>

#include <sys/stat.h>

#include <etcdpp/base/bytes.h>

namespace etcdpp::scrub {

namespace {

constexpr std::size_t kBookmarkHeaderBytes = 16;
constexpr std::size_t kMaxBookmarkBytes = 1024;

std::string bookmark_path(const std::string& data_dir) {
  return base::DataPaths(data_dir).scrub_cursor();
}

/// The first start makes the lock file, and nothing writes to it.
std::int64_t created_at_milliseconds(const std::string& data_dir) {
  struct stat lock{};
  if (::stat(base::DataPaths(data_dir).lock().c_str(), &lock) != 0) return 0;
  return std::int64_t{lock.st_mtim.tv_sec} * 1000 + lock.st_mtim.tv_nsec / 1'000'000;
}

}  // namespace

Bookmark read_bookmark(base::Env& env, const std::string& data_dir) {
  base::Bytes bytes(kMaxBookmarkBytes, '\0');
  const auto file = env.open(bookmark_path(data_dir), base::OpenMode::kReadOnly);
  bytes.resize(file ? (*file)->read_at(0, bytes.data(), bytes.size()).value_or(0) : 0);
  const std::size_t zero = bytes.find('\0', kBookmarkHeaderBytes);
  if (zero == base::Bytes::npos) return {.finished_milliseconds = created_at_milliseconds(data_dir)};
  Bookmark bookmark{.finished_milliseconds = static_cast<std::int64_t>(base::get_le64(bytes.data())),
                    .place = {bytes.substr(kBookmarkHeaderBytes, zero - kBookmarkHeaderBytes), bytes.substr(zero + 1)}};
  if (const std::uint64_t segment = base::get_le64(bytes.data() + 8); segment != 0) bookmark.segment = segment - 1;
  return bookmark;
}

base::Result<> write_bookmark(base::Env& env, const std::string& data_dir, const Bookmark& bookmark) {
  base::Bytes bytes(kBookmarkHeaderBytes, '\0');
  base::put_le64(bytes.data(), static_cast<std::uint64_t>(bookmark.finished_milliseconds));
  base::put_le64(bytes.data() + 8, bookmark.segment ? *bookmark.segment + 1 : 0);
  bytes += bookmark.place.tree + '\0' + bookmark.place.key;
  const std::string path = bookmark_path(data_dir);
  if (!env.check_access(path)) ETCDPP_TRY(env.remove(path));  // a run as root has left it
  ETCDPP_ASSIGN(const auto file, env.open(path, base::OpenMode::kCreate));
  ETCDPP_TRY(file->write_at(0, bytes));
  return file->truncate(bytes.size());
}

}  // namespace etcdpp::scrub
