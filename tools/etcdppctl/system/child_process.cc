#include "child_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr int kExitCodeAfterSignal = 255;

std::string in_lower_case(std::string sentence) {
  if (!sentence.empty()) sentence[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(sentence[0])));
  return sentence;
}

std::vector<char*> environment_with(std::vector<std::string>& settings) {
  std::vector<char*> environment;
  for (char** entry = environ; *entry; ++entry) {
    const auto replaces = [old = std::string_view(*entry)](std::string_view setting) {
      return old.starts_with(setting.substr(0, setting.find('=') + 1));
    };
    if (std::ranges::none_of(settings, replaces)) environment.push_back(*entry);
  }
  for (std::string& setting : settings) environment.push_back(setting.data());
  environment.push_back(nullptr);
  return environment;
}

}  // namespace

Outcome<> run_child(std::vector<std::string> command, std::vector<std::string> settings, ChildInput input) {
  const std::string program = command[0];
  const auto child = start_child(std::move(command), std::move(settings), input);
  if (!child) return not_started(program, child.error());
  int status = 0;
  while (waitpid(*child, &status, 0) < 0)
    if (errno != EINTR) return fail(kError, std::strerror(errno));
  return outcome_of_child(status);
}

std::expected<pid_t, int> start_child(std::vector<std::string> command, std::vector<std::string> settings,
                                      ChildInput input) {
  const std::vector<char*> environment = environment_with(settings);
  std::vector<char*> arguments(command.size() + 1);
  std::ranges::transform(command, arguments.begin(), [](std::string& word) { return word.data(); });

  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  if (input == ChildInput::kEmpty) posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  pid_t child = 0;
  const int error = posix_spawnp(&child, arguments[0], &files, nullptr, arguments.data(), environment.data());
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return std::unexpected(error);
  return child;
}

std::unexpected<Failure> not_started(const std::string& program, int error) {
  const std::string reason = in_lower_case(std::strerror(error));
  if (program.contains('/')) return fail(kError, "fork/exec " + program + ": " + reason);
  return fail(kError,
              "exec: " + go_quote(program) + ": " + (error == ENOENT ? "executable file not found in $PATH" : reason));
}

Outcome<> outcome_of_child(int status) {
  if (WIFSIGNALED(status)) return fail(kExitCodeAfterSignal, "signal: " + in_lower_case(strsignal(WTERMSIG(status))));
  if (WEXITSTATUS(status) != 0) return fail(WEXITSTATUS(status), "exit status " + std::to_string(WEXITSTATUS(status)));
  return {};
}

}  // namespace etcdpp::ctl
