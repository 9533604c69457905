#include "credential_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

#include <etcdpp/base/go_quote.h>
#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {
namespace {

constexpr std::size_t kMaxProcessOutput = 1u << 20;
constexpr int kProcessPollMilliseconds = 10;

/// A child with a pipe for its output. The destructor kills it if it still runs.
class PipedChild {
 public:
  PipedChild() = default;
  PipedChild(const PipedChild&) = delete;
  PipedChild& operator=(const PipedChild&) = delete;
  ~PipedChild() {
    for (const int end : pipe_)
      if (end >= 0) ::close(end);
    if (pid_ == 0) return;
    ::kill(-pid_, SIGKILL);
    // It may have left its group. If it belongs to another user by now, a wait could last for ever.
    if (::kill(pid_, SIGKILL) != 0) return;
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
  }

  /// Returns 0 or an errno.
  int start(std::vector<std::string> command) {
    if (::pipe2(pipe_.data(), O_CLOEXEC) != 0) return errno;
    std::vector<char*> arguments(command.size() + 1);
    for (std::size_t i = 0; i < command.size(); ++i) arguments[i] = command[i].data();

    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_adddup2(&files, pipe_[1], STDOUT_FILENO);
    ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    // The child must inherit neither the member's database, nor its blocked and ignored signals.
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t signals;
    sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);

    const int error = ::posix_spawnp(&pid_, arguments[0], &files, &attributes, arguments.data(), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&files);
    if (error != 0) pid_ = 0;
    return error;
  }

  /// Reads until the child exits. The end of the pipe would not do, since the child may leave a daemon that holds it.
  base::Result<std::string> output(const std::function<bool()>& cancelled, base::Duration timeout) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    std::string text;
    int status = 0;
    while (read_more(text) || pid_ != 0) {
      if (cancelled()) return base::Error(Errc::kCancelled);
      if (text.size() > kMaxProcessOutput) return base::Error(Errc::kBadSettings, "it printed more than 1 MiB");
      if (std::chrono::steady_clock::now() > deadline)
        return base::Error(Errc::kBadSettings, "it did not exit in time");
      // If this process ignores SIGCHLD, there is no status, and the output alone decides.
      if (pid_ != 0 && ::waitpid(pid_, &status, WNOHANG) != 0) pid_ = 0;
    }
    if (status == 0) return text;
    const std::string how = WIFEXITED(status) ? "exit code " + std::to_string(WEXITSTATUS(status))
                                              : "signal " + std::to_string(WTERMSIG(status));
    return base::Error(Errc::kBadSettings, "it ended with " + how + "; run it as the same user to see why");
  }

 private:
  bool read_more(std::string& text) const {
    pollfd ready{.fd = pipe_[0], .events = POLLIN, .revents = 0};
    if (::poll(&ready, 1, pid_ != 0 ? kProcessPollMilliseconds : 0) <= 0) return false;
    std::array<char, 4096> buffer{};
    const ssize_t count = ::read(pipe_[0], buffer.data(), buffer.size());
    if (count > 0) text.append(buffer.data(), count);
    return count > 0;
  }

  std::array<int, 2> pipe_{-1, -1};
  pid_t pid_ = 0;
};

}  // namespace

base::Result<IssuedCredentials> run_credential_process(const CredentialProcess& process,
                                                       const std::function<bool()>& cancelled, base::Duration timeout) {
  const auto failed = [&process](const base::Error& error) {
    return base::Error(error.code,
                       "credential_process " + base::go_quote(process.command.front()) + ": " + error.context);
  };
  PipedChild child;
  if (const int error = child.start(process.command); error != 0)
    return failed({Errc::kBadSettings, std::generic_category().message(error)});
  const auto output = child.output(cancelled, timeout);
  if (!output) return failed(output.error());
  auto issued = parse_credential_json(*output, JsonFormat::kProcess);
  if (!issued) return failed(issued.error());
  return issued;
}

}  // namespace etcdpp::objects
