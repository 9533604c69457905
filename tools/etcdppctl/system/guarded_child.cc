#include "guarded_child.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <thread>

#include "child_process.h"
#include "descendants.h"

namespace etcdpp::ctl {
namespace {

/// What the guard tells its owner at the end. The owner sends times, and ends its side of the socket for "now".
struct GuardReport {
  int start_error = 0;
  int status = 0;
  bool forced = false;
  bool survivors = false;
};

/// The work of the guard's process.
class ChildGuard {
 public:
  using Clock = GuardedChild::Clock;

  ChildGuard(int owner, Clock::time_point until, Clock::duration grace) : owner_(owner), until_(until), grace_(grace) {}

  GuardReport run(const std::vector<std::string>& command, const std::vector<std::string>& settings) {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::signal(SIGCHLD, SIG_DFL);
    const auto child = start_child(command, settings, ChildInput::kEmpty);
    if (!child) return {.start_error = child.error()};
    child_ = *child;
    report_.forced = !ends_in_time();
    if (report_.forced) end_all();
    return report_;
  }

 private:
  static constexpr std::chrono::milliseconds kPause{5};
  static constexpr std::chrono::milliseconds kLongestPoll{1000};
  static constexpr std::chrono::seconds kTimeToDie{5};

  bool ends_in_time() {
    // Signals for the whole process group, as from a terminal, must not end or stop the guard.
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, nullptr);
    std::array<pollfd, 2> events{{{owner_, POLLIN, 0}, {signalfd(-1, &all, SFD_NONBLOCK), POLLIN, 0}}};
    for (;;) {
      for (signalfd_siginfo signal; read(events[1].fd, &signal, sizeof signal) > 0;) {
      }
      reap();
      if (child_ == 0) return true;
      if (!hear_owner()) return false;
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until_ - Clock::now());
      if (left.count() <= 0) return false;
      poll(events.data(), events.size(), static_cast<int>(std::min(left, kLongestPoll).count()));
    }
  }

  /// Returns false if the owner is gone, or wants the end.
  bool hear_owner() {
    for (;;) {
      const ssize_t got = recv(owner_, &until_, sizeof until_, MSG_DONTWAIT);
      if (got <= 0) return got < 0 && errno == EAGAIN;
    }
  }

  void end_all() {
    const Clock::time_point kill_at = std::min(until_, Clock::now()) + grace_;
    signal_all(SIGTERM);
    while (reap() && Clock::now() < kill_at) std::this_thread::sleep_for(kPause);
    // A process may start another one between the listing and the signal.
    for (const auto limit = Clock::now() + kTimeToDie; reap() && Clock::now() < limit;) {
      signal_all(SIGKILL);
      std::this_thread::sleep_for(kPause);
    }
    report_.survivors = reap();
  }

  void signal_all(int signal) const {
    const std::vector<pid_t> all = descendants();
    if (all.empty() && child_ != 0) kill(child_, signal);
    for (const pid_t process : all) kill(process, signal);
  }

  /// Returns whether a descendant is left.
  bool reap() {
    for (;;) {
      int status = 0;
      const pid_t ended = waitpid(-1, &status, WNOHANG);
      if (ended <= 0) return ended == 0;
      if (ended != child_) continue;
      child_ = 0;
      report_.status = status;
    }
  }

  const int owner_;
  Clock::time_point until_;
  const Clock::duration grace_;
  pid_t child_ = 0;  // until it has ended
  GuardReport report_;
};

}  // namespace

GuardedChild::~GuardedChild() {
  if (socket_ >= 0) close(socket_);
}

Outcome<> GuardedChild::start(const std::vector<std::string>& command, const std::vector<std::string>& settings,
                              Clock::time_point until, Clock::duration grace) {
  program_ = command[0];
  std::array<int, 2> sockets{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets.data()) != 0) return not_started(program_, errno);
  socket_ = sockets[0];
  // Other threads do not exist in the guard. It takes none of their locks but the allocator's, which fork() handles.
  guard_ = fork();
  if (guard_ == 0) {
    close(socket_);
    const GuardReport report = ChildGuard(sockets[1], until, grace).run(command, settings);
    send(sockets[1], &report, sizeof report, MSG_NOSIGNAL);
    _exit(0);
  }
  const int error = errno;
  close(sockets[1]);
  if (guard_ < 0) return not_started(program_, error);
  return {};
}

void GuardedChild::allow_until(Clock::time_point until) const {
  send(socket_, &until, sizeof until, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void GuardedChild::end_now() const {
  shutdown(socket_, SHUT_WR);
}

GuardedChild::Ending GuardedChild::wait() {
  while (waitpid(guard_, nullptr, 0) < 0 && errno == EINTR) {
  }
  GuardReport report;
  ssize_t got = recv(socket_, &report, sizeof report, MSG_DONTWAIT);
  // This error comes first, and once, if the guard has left a time unread.
  if (got < 0 && errno == ECONNRESET) got = recv(socket_, &report, sizeof report, MSG_DONTWAIT);
  if (got <= 0)
    return {.outcome = fail(kError, "the process that guards the command was killed; the command may go on")};
  if (report.start_error != 0) return {.outcome = not_started(program_, report.start_error)};
  return {.outcome = outcome_of_child(report.status), .forced = report.forced, .survivors = report.survivors};
}

}  // namespace etcdpp::ctl
