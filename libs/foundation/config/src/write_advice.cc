#include <etcdpp/config/write_advice.h>

#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include <etcdpp/base/shell_command.h>

namespace etcdpp::config {

std::string next_step_for_writing(std::error_code error, const std::string& directory) {
  if (error.category() != std::generic_category()) return {};
  std::error_code failed;
  const std::string place = std::filesystem::absolute(directory, failed).lexically_normal();
  const std::string user = std::to_string(::geteuid());
  // A directory that exists may be that of others, such as /var/log, so its owner stays.
  const bool missing = !std::filesystem::exists(place, failed) && !failed;
  const std::string create =
      "create the directory, as root, with `" +
      base::ShellCommand("install").word("-d").word("-m").word("700").word("-o").word(user).path(place).text() + "`";
  switch (error.value()) {
    case EROFS:
      return (missing ? create + ", and " : "") +
             "let this process write there: under systemd, with the line `ReadWritePaths=" + place +
             "` in the section [Service] of `systemctl edit etcdppd`; otherwise, mount the file system for writing";
    case ENOENT:
      return missing ? create : "";
    case EACCES:
      return (missing ? create : "choose a place that user " + user + " may write");
    case ENOSPC:
    case EDQUOT:
      return "free space or inodes on the disk of " + place + ", but delete nothing within a data directory";
    case ENOTDIR:
    case EEXIST:
      return "a part of the path " + place + " is a file, so choose another one";
    case EISDIR:
      return "name a file, not a directory";
    default:
      return {};
  }
}

std::string advice_for_writing(std::error_code error, const std::string& directory) {
  const std::string step = next_step_for_writing(error, directory);
  return step.empty() ? "" : "; " + step;
}

}  // namespace etcdpp::config
