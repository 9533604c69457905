#include "access.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace etcdpp::base {

namespace {

/// "etcd (uid 998)", or "uid 998" for one without a name.
std::string user_text(uid_t id) {
  const std::string number = "uid " + std::to_string(id);
  char buffer[4096];
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(id, &entry, buffer, sizeof buffer, &found) != 0 || !found) return number;
  return std::string(entry.pw_name) + " (" + number + ")";
}

std::string mode_text(mode_t mode) {
  char text[8];
  std::snprintf(text, sizeof text, "%04o", static_cast<unsigned>(mode & 07777));
  return text;
}

/// That directory may be /home, so the advice is never to take it over.
Error closed_parent(const std::string& path) {
  struct stat there{};
  std::filesystem::path parent = std::filesystem::path(path).parent_path();
  while (parent.has_relative_path() && ::stat(parent.c_str(), &there) != 0) parent = parent.parent_path();
  if (!parent.has_relative_path()) return errno_error(EACCES, path);
  return errno_error(EACCES, parent.string() + " belongs to " + user_text(there.st_uid) + " and has mode " + mode_text(there.st_mode) + ", but this process runs as " +
                                 user_text(::geteuid()) + ", which must be able to enter it to reach " + path)
      .with_next_step("Start as the owner of the data, or move them to a place that this user may enter. ProtectHome= of systemd closes /home and /root");
}

}  // namespace

Result<> check_posix_access(const std::string& path) {
  struct stat there{};
  if (::stat(path.c_str(), &there) != 0) {
    // The file does not exist, or it is in a directory that this process may not enter. In that case, the error names
    // the directory.
    if (errno != EACCES) return {};
    return closed_parent(path);
  }
  const bool directory = S_ISDIR(there.st_mode);
  if (::faccessat(AT_FDCWD, path.c_str(), R_OK | W_OK | (directory ? X_OK : 0), AT_EACCESS) == 0) return {};
  if (errno != EACCES && errno != EPERM) return errno_error(errno, path);
  const std::string me = user_text(::geteuid()), owner = user_text(there.st_uid);
  return errno_error(EACCES, path + " belongs to " + owner + " and has mode " + mode_text(there.st_mode) + ", but this process runs as " + me +
                                 ", which must be able to read and write it").with_next_step("Start as the owner of the data, or give the data to this user: chown -R " +
                                 std::to_string(::geteuid()) + " " + (directory ? path : std::filesystem::path(path).parent_path().string()));
}

}  // namespace etcdpp::base
