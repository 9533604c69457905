#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/result.h>

namespace etcdpp::recovery {

/// What a command needs to put its result where operators have their directories: on volumes, and behind links.

/// A new file system has this directory. It does not make a volume used.
inline constexpr std::string_view kLostAndFound = "lost+found";

/// The path without links, dots and a slash at its end. It need not exist. A link is followed if the directory that
/// would contain its target exists. So two paths name one place exactly if their real paths are equal.
std::string real_path(base::Env& env, const std::string& path);

/// Whether `path` is `directory`, or below it. Both are real paths.
bool is_within(std::string_view path, std::string_view directory);

/// Fails if a real path is still a link. It then leads nowhere, and no directory can get that name.
base::Result<> check_no_link(base::Env& env, const std::string& path);

/// Directories that are made on the way to a result. The destructor removes those that have stayed empty, so that a
/// failure or a dry run leaves none behind. Threads: one.
class NewDirectories {
 public:
  explicit NewDirectories(base::Env& env) : env_(env) {}
  NewDirectories(const NewDirectories&) = delete;
  NewDirectories& operator=(const NewDirectories&) = delete;
  ~NewDirectories();

  /// Creates what is missing of a real path, and makes the new names durable.
  base::Result<> make(const std::string& path);

 private:
  base::Env& env_;
  /// Parents come before their children.
  std::vector<std::string> made_;
};

}  // namespace etcdpp::recovery
