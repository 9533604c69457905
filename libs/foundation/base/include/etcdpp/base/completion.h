#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::base {

/// A flag, as a shell completes it. Names and values are plain words; only `help` may contain anything.
struct CompletedFlag {
  std::string name;  ///< "--key"
  std::string help{};
  std::vector<std::string> values{};  ///< the words that may follow, if there are few
  bool takes_value = false;
  bool takes_path = false;
  char letter = 0;  ///< of the short form, or 0
};

/// A program or one of its commands.
struct CompletedCommand {
  std::string name;
  std::string summary{};
  std::vector<CompletedFlag> flags{};  ///< they are valid below it too
  std::vector<CompletedCommand> children{};
};

/// A script for bash, zsh, fish or powershell that completes the commands and flags of `program`. It is empty for any
/// other shell.
std::string completion_script(std::string_view shell, const CompletedCommand& program);

}  // namespace etcdpp::base
