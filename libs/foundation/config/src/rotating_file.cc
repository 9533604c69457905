#include "rotating_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/rfc3339.h>
#include <etcdpp/base/temporary.h>
#include <etcdpp/config/errc.h>
#include <etcdpp/config/write_advice.h>

#include "renamed_file.h"

namespace etcdpp::config {

namespace {

constexpr std::string_view kStampPattern = "0000-00-00T00-00-00.000";
constexpr std::string_view kCompressed = ".gz";
constexpr std::int64_t kMillisecondsOfDay = std::int64_t{24} * 3600 * 1000;
constexpr mode_t kPermissionBits = 0777;

bool is_stamp(std::string_view text) {
  return std::ranges::equal(text, kStampPattern,
                            [](char c, char wanted) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; });
}

int open_for_appending(const std::string& path, mode_t permissions) {
  return ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, permissions);
}

}  // namespace

RotatingFile::RotatingFile(const std::string& path, const LogRotation& rotation, const base::Clock& clock)
    : path_(path),
      directory_(base::parent_directory(path)),
      prefix_(std::filesystem::path(path).stem().string() + "-"),
      extension_(std::filesystem::path(path).extension().string()),
      rotation_(rotation),
      clock_(clock),
      untidy_since_(clock.wall_milliseconds()) {}

base::Result<std::unique_ptr<RotatingFile>> RotatingFile::open(const std::string& path, const LogRotation& rotation,
                                                               const base::Clock& clock) {
  std::unique_ptr<RotatingFile> file(new RotatingFile(path, rotation, clock));
  const auto refuse = [&](const std::string& why) {
    return base::Error(Errc::kLogOutput, "open " + path + " for --enable-log-rotation: " + why);
  };
  if (const auto made = base::posix_env().make_directories(file->directory_, 0755); !made) {
    return refuse(made.error().message() + advice_for_writing(made.error().code, file->directory_));
  }
  struct stat status{};
  // A device or a pipe must never be renamed.
  if (::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode)) return refuse("it is not a regular file");
  file->descriptor_ = open_for_appending(path, 0600);
  if (file->descriptor_ < 0) {
    const std::error_code error(errno, std::generic_category());
    return refuse(error.message() + advice_for_writing(error, file->directory_));
  }
  file->size_ = static_cast<std::uint64_t>(status.st_size);
  file->thread_ = std::thread(&RotatingFile::keep_tidy, file.get());
  return file;
}

RotatingFile::~RotatingFile() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  if (descriptor_ >= 0) ::close(descriptor_);
}

int RotatingFile::make_room(std::size_t bytes) {
  if (follow_rename(descriptor_, path_))
    size_ = static_cast<std::uint64_t>(std::max<off_t>(0, ::lseek(descriptor_, 0, SEEK_END)));
  if (size_ != 0 && size_ + bytes > rotation_.max_size_bytes) {
    const std::int64_t now = clock_.wall_milliseconds();
    if (now >= next_attempt_ && !rotate(now)) next_attempt_ = now + 1000;
  }
  size_ += bytes;
  return descriptor_;
}

bool RotatingFile::rotate(std::int64_t now) {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) return false;
  // Two rotations within a millisecond need two names.
  newest_stamp_ = std::max(now, newest_stamp_ + 1);
  const auto renamed =
      base::posix_env().rename_to_new(path_, directory_ + "/" + prefix_ + stamp(newest_stamp_) + extension_);
  if (!renamed && renamed.error().code != std::errc::no_such_file_or_directory) return false;
  const int next = open_for_appending(path_, status.st_mode & kPermissionBits);
  if (next < 0) return false;
  // Whoever could read the old file can read the new one, as far as this process may arrange it.
  [[maybe_unused]] const int owned = ::fchown(next, status.st_uid, status.st_gid);
  ::close(std::exchange(descriptor_, next));
  size_ = 0;
  {
    const std::lock_guard lock(mutex_);
    untidy_since_ = now;
  }
  changed_.notify_one();
  return true;
}

std::string RotatingFile::stamp(std::int64_t wall_milliseconds) const {
  const std::time_t seconds = wall_milliseconds / 1000;
  if (std::tm local{}; rotation_.local_time && ::localtime_r(&seconds, &local) != nullptr) {
    wall_milliseconds += std::int64_t{1000} * local.tm_gmtoff;
  }
  std::string text = base::rfc3339(wall_milliseconds).substr(0, kStampPattern.size());
  std::ranges::replace(text, ':', '-');
  return text;
}

void RotatingFile::keep_tidy() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || untidy_since_ != 0; });
    if (untidy_since_ == 0) return;
    const std::int64_t now = std::exchange(untidy_since_, 0);
    lock.unlock();
    tidy_up(now);
    lock.lock();
  }
}

void RotatingFile::tidy_up(std::int64_t now) {
  // A failure has no place to be told, and the next rotation tries again.
  base::Env& env = base::posix_env();
  const auto names = env.list(directory_);
  if (!names) return;
  // The newest come first. An interrupted compression leaves two files with one stamp.
  std::map<std::string, std::vector<std::string>, std::greater<>> series;
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix_)) continue;
    const std::string time = name.substr(prefix_.size(), kStampPattern.size());
    const std::string rest = name.substr(prefix_.size() + time.size());
    if (is_stamp(time) && (rest == extension_ || rest == extension_ + std::string(kCompressed))) {
      series[time].push_back(directory_ + "/" + name);
    }
  }
  const std::string oldest = rotation_.max_age_days > 0
                                 ? stamp(std::max<std::int64_t>(0, now - rotation_.max_age_days * kMillisecondsOfDay))
                                 : "";
  std::vector<std::string> plain;
  std::int64_t count = 0;
  for (const auto& [time, paths] : series) {
    const bool surplus = (rotation_.max_backups > 0 && ++count > rotation_.max_backups) || time < oldest;
    for (const std::string& path : paths) {
      if (surplus) {
        static_cast<void>(env.remove(path));
      } else if (rotation_.compress && path.ends_with(time + extension_)) {
        plain.push_back(path);
      }
    }
  }
  for (const std::string& path : plain) static_cast<void>(compress(path));
}

base::Result<> RotatingFile::compress(const std::string& from) {
  constexpr int kGzipWindow = 15 + 16;
  constexpr std::size_t kPiece = std::size_t{64} * 1024;
  base::Env& env = base::posix_env();
  const std::string to = from + std::string(kCompressed);
  struct stat status{};
  if (::stat(from.c_str(), &status) != 0) return base::errno_error(errno, from);
  ETCDPP_ASSIGN(const auto source, env.open(from, base::OpenMode::kReadOnly));
  ETCDPP_ASSIGN(auto target, base::TemporaryFile::create(env, to, ".part", status.st_mode & kPermissionBits));
  z_stream stream{};
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
    return base::errno_error(ENOMEM, to);
  }
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ender(&stream, deflateEnd);
  std::string in(kPiece, '\0');
  std::string out(kPiece, '\0');
  for (int state = Z_OK; state != Z_STREAM_END;) {
    if (stopping_) return base::errno_error(ECANCELED, to);
    if (stream.avail_in == 0) {
      ETCDPP_ASSIGN(const std::size_t length, source->read_at(stream.total_in, in.data(), in.size()));
      stream.next_in = reinterpret_cast<Bytef*>(in.data());
      stream.avail_in = static_cast<uInt>(length);
    }
    const std::uint64_t offset = stream.total_out;
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = kPiece;
    state = deflate(&stream, stream.avail_in == 0 ? Z_FINISH : Z_NO_FLUSH);
    if (state != Z_OK && state != Z_STREAM_END) return base::errno_error(EIO, to);
    ETCDPP_TRY(target.file().write_at(offset, std::string_view(out).substr(0, kPiece - stream.avail_out)));
  }
  ETCDPP_TRY(target.publish_over(to));
  return env.remove(from);
}

}  // namespace etcdpp::config
