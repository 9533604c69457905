#include "descendants.h"

#include <unistd.h>

#include <charconv>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <system_error>

namespace etcdpp::ctl {
namespace {

/// The number at the start of a text, or 0.
pid_t leading_pid(std::string_view text) {
  pid_t pid = 0;
  std::from_chars(text.data(), text.data() + text.size(), pid);
  return pid;
}

/// The file begins with "pid (name) state parent", and the name may have any character.
pid_t parent_in(const std::filesystem::path& stat) {
  constexpr std::size_t kFromNameToParent = std::string_view(") S ").size();
  std::string text;
  std::ifstream file(stat);
  std::getline(file, text, '\0');
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos || name_end + kFromNameToParent > text.size()) return 0;
  return leading_pid(std::string_view(text).substr(name_end + kFromNameToParent));
}

}  // namespace

std::vector<pid_t> descendants() {
  std::error_code error;
  if (leading_pid(std::filesystem::read_symlink("/proc/self", error).native()) != getpid()) return {};
  std::multimap<pid_t, pid_t> children;
  for (std::filesystem::directory_iterator entry("/proc", error); !error && entry != end(entry);
       entry.increment(error)) {
    if (const pid_t pid = leading_pid(entry->path().filename().native()); pid > 0)
      children.emplace(parent_in(entry->path() / "stat"), pid);
  }
  std::vector<pid_t> found{getpid()};
  for (std::size_t next = 0; next < found.size(); ++next) {
    while (const auto child = children.extract(found[next])) found.push_back(child.mapped());
  }
  std::erase(found, getpid());
  return found;
}

}  // namespace etcdpp::ctl
