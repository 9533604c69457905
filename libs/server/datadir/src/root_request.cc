#include <etcdpp/datadir/root_request.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <system_error>

#include <etcdpp/base/data_paths.h>
#include <etcdpp/wal/layout.h>

namespace etcdpp::server {

namespace {

// The file has up to three lines: kRequestBegins and the hash, kRequestTaken, and the kind and text of the answer.
constexpr const char* kRequestName = base::DataPaths::kResetRoot;
constexpr std::string_view kRequestBegins = "etcdpp reset-root 1 ";
constexpr std::string_view kRequestTaken = "taken\n";
constexpr std::size_t kLongestRequestFile = 4096;
/// The member removes a request that the sender has not locked yet. The sender then tries again.
constexpr int kMaxSendings = 3;
constexpr int kRequestFlags = O_RDWR | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

Descriptor open_member_directory(const std::string& data_dir) {
  return Descriptor(::open(wal::member_directory(data_dir).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

std::string text_of_file(const Descriptor& file) {
  std::string text(kLongestRequestFile, '\0');
  const ssize_t size = ::pread(file.number(), text.data(), text.size(), 0);
  text.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  return text;
}

bool append_text(const Descriptor& file, std::string_view text) {
  errno = ENOSPC;  // a short write sets none
  return ::write(file.number(), text.data(), text.size()) == std::ssize(text);
}

/// Only a process that has opened the file for writing can have this kind of lock.
bool is_locked_for_writing(const Descriptor& file) {
  struct flock whole{};
  whole.l_type = F_RDLCK;
  return ::fcntl(file.number(), F_OFD_GETLK, &whole) == 0 && whole.l_type == F_WRLCK;
}

bool remove_request(const Descriptor& directory) {
  return ::unlinkat(directory.number(), kRequestName, 0) == 0;
}

bool has_request_name(const Descriptor& directory, const Descriptor& file) {
  struct stat named{}, opened{};
  return ::fstatat(directory.number(), kRequestName, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
         ::fstat(file.number(), &opened) == 0 && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

/// Says why a file cannot come from somebody with access to the member's files. The result is empty if it does.
std::string_view distrust(const Descriptor& directory, const Descriptor& file) {
  struct stat of_directory{}, of_file{};
  if (!file || ::fstat(file.number(), &of_file) != 0 || ::fstat(directory.number(), &of_directory) != 0)
    return "it is a link, or the member may not open it";
  if (!S_ISREG(of_file.st_mode) || of_file.st_nlink > 1) return "it is not a plain file with one name";
  if (of_file.st_uid != 0 && of_file.st_uid != ::geteuid() && of_file.st_uid != of_directory.st_uid)
    return "it belongs to another user";
  if ((of_file.st_mode & (S_IWGRP | S_IWOTH)) != 0) return "other users may write it";
  if (!is_locked_for_writing(file)) return "its sender is not waiting for an answer";
  return {};
}

base::Result<Descriptor> create_request(const Descriptor& directory, const std::string& path, std::string_view line) {
  const Descriptor earlier(::openat(directory.number(), kRequestName, kRequestFlags));
  if (earlier && is_locked_for_writing(earlier)) return base::errno_error(EBUSY, path);
  remove_request(directory);
  Descriptor file(::openat(directory.number(), kRequestName, kRequestFlags | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR));
  if (!file) return base::errno_error(errno == EEXIST ? EBUSY : errno, path);
  struct stat owner{};
  struct flock whole{};
  whole.l_type = F_WRLCK;
  // The member could not open a file of root.
  const bool owned = ::geteuid() != 0 || (::fstat(directory.number(), &owner) == 0 &&
                                          ::fchown(file.number(), owner.st_uid, static_cast<gid_t>(-1)) == 0);
  if (owned && ::fcntl(file.number(), F_OFD_SETLK, &whole) == 0 && append_text(file, line)) return file;
  base::Error error = base::errno_error(errno, path);
  remove_request(directory);
  return error;
}

}  // namespace

Descriptor::~Descriptor() {
  if (number_ >= 0) ::close(number_);
}

std::string root_request_path(std::string_view data_dir) {
  return base::DataPaths(data_dir).reset_root();
}

base::Result<RootAnswer> send_root_request(const std::string& data_dir, std::string_view hash,
                                           const std::function<bool()>& wait) {
  const std::string path = root_request_path(data_dir);
  const std::string line = std::string(kRequestBegins) + std::string(hash) + "\n";
  const Descriptor directory = open_member_directory(data_dir);
  if (!directory) return base::errno_error(errno, path);
  for (int sendings = 0; sendings < kMaxSendings; ++sendings) {
    ETCDPP_ASSIGN(const Descriptor file, create_request(directory, path, line));
    // If the sender unlinks the file first, the request is cancelled. If the member does, it is executed.
    while (has_request_name(directory, file))
      if (!wait() && has_request_name(directory, file) && remove_request(directory))
        return base::errno_error(ETIMEDOUT, path);
    const std::string taken = line + std::string(kRequestTaken);
    for (std::string text = text_of_file(file); text.starts_with(taken); text = text_of_file(file)) {
      const std::string answer = text.substr(taken.size());
      if (answer.size() >= 2 && answer.ends_with('\n'))
        return RootAnswer{static_cast<RootAnswer::Kind>(answer.front()), answer.substr(1, answer.size() - 2)};
      if (!wait()) return base::errno_error(EINPROGRESS, path);
    }
  }
  return base::errno_error(ECONNREFUSED, path);
}

base::Result<RootRequests> RootRequests::open(const std::string& data_dir) {
  Descriptor directory = open_member_directory(data_dir);
  if (!directory) return base::errno_error(errno, wal::member_directory(data_dir));
  return RootRequests(std::move(directory));
}

bool RootRequests::pending() const {
  struct stat any{};
  return ::fstatat(directory_.number(), kRequestName, &any, AT_SYMLINK_NOFOLLOW) == 0;
}

base::Result<std::optional<RootRequests::Request>> RootRequests::take() const {
  if (!pending()) return std::nullopt;
  Descriptor file(::openat(directory_.number(), kRequestName, kRequestFlags));
  std::string_view wrong = distrust(directory_, file);
  const std::string line = wrong.empty() ? text_of_file(file) : "";
  if (wrong.empty() && !line.contains('\n')) return std::nullopt;  // the sender is still writing
  if (wrong.empty() && (!line.starts_with(kRequestBegins) || line.find('\n') + 1 != line.size()))
    wrong = "it is not a request that this release knows";
  if (wrong.empty() && !append_text(file, kRequestTaken)) wrong = "no answer can be written into it";
  if (!remove_request(directory_)) return std::nullopt;
  if (!wrong.empty()) return base::errno_error(EPERM, std::string(wrong));
  return Request{line.substr(kRequestBegins.size(), line.size() - kRequestBegins.size() - 1), std::move(file)};
}

void RootRequests::Request::answer(const RootAnswer& with) const {
  append_text(file, static_cast<char>(with.kind) + with.text.substr(0, kLongestRequestFile / 2) + "\n");
}

}  // namespace etcdpp::server
