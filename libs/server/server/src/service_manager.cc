#include <etcdpp/server/service_manager.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <optional>
#include <utility>

#include <pthread.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

namespace etcdpp::server {

namespace {

/// If the listener does not accept a message, the member waits at most this long.
constexpr timeval kSendTimeout{1, 0};
/// The process makes progress if it uses this much processor time between two checks. It is more than the checks
/// themselves use.
constexpr base::Duration kProgress = std::chrono::milliseconds(1);

std::string take_variable(const char* name) {
  const char* value = std::getenv(name);
  std::string text = value ? value : "";
  ::unsetenv(name);
  return text;
}

std::optional<long long> number(const std::string& text) {
  long long value = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (code != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

base::Duration processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

std::string microseconds(base::Duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

/// A line of the protocol. Line ends in the text are removed.
std::string status_line(std::string_view status) {
  std::string line = "STATUS=";
  for (const char c : status) line += c == '\n' ? ' ' : c;
  return line;
}

}  // namespace

ServiceManager::Options ServiceManager::take_environment() {
  Options options;
  options.socket = take_variable("NOTIFY_SOCKET");
  const auto interval = number(take_variable("WATCHDOG_USEC"));
  const std::string watched = take_variable("WATCHDOG_PID");
  if (interval && *interval > 0 && (watched.empty() || number(watched) == ::getpid())) options.watchdog = std::chrono::microseconds(*interval);
  return options;
}

ServiceManager::ServiceManager(Options options, base::Logger& logger)
    : options_(std::move(options)), logger_(logger) {
  if (!options_.socket.empty()) thread_ = std::thread([this] { run(); });
}

ServiceManager::~ServiceManager() {
  if (!thread_.joinable()) return;
  enter(Phase::kEnded, {});
  thread_.join();
}

void ServiceManager::starting(std::string_view status) { enter(Phase::kStarting, status_line(status)); }

void ServiceManager::waiting(std::string_view status, std::function<std::uint64_t()> progress, std::function<bool()> is_alive) {
  if (options_.socket.empty()) return;
  std::lock_guard lock(mutex_);
  progress_ = std::move(progress);
  is_alive_ = std::move(is_alive);
  // An earlier wait may have ended the start already. The status still changes then.
  phase_ = std::max(phase_, Phase::kWaiting);
  tell(status_line(status));
  changed_.notify_all();
}

void ServiceManager::ready(std::string_view status, std::function<bool()> is_alive) {
  if (options_.socket.empty()) return;
  logger_.info("notifying init daemon");
  {
    std::lock_guard lock(mutex_);
    is_alive_ = std::move(is_alive);
  }
  enter(Phase::kServing, "READY=1\n" + status_line(status));
}

void ServiceManager::stopping(std::string_view status) { enter(Phase::kStopping, "STOPPING=1\n" + status_line(status)); }

void ServiceManager::enter(Phase phase, std::string_view message) {
  if (options_.socket.empty()) return;
  std::lock_guard lock(mutex_);
  // A member may begin to serve at the moment when it is told to stop.
  if (phase < phase_) return;
  phase_ = phase;
  if (!message.empty()) tell(message);
  changed_.notify_all();
}

void ServiceManager::run() {
  ::pthread_setname_np(::pthread_self(), "systemd");
  std::unique_lock lock(mutex_);
  last_processor_time_ = processor_time();
  while (phase_ != Phase::kEnded) {
    const Phase phase = phase_;
    const auto changed = [&]() ETCDPP_WITH_LOCK(mutex_) { return phase_ != phase; };
    const bool watched = phase == Phase::kServing && options_.watchdog > base::Duration{};
    if (phase != Phase::kStarting && phase != Phase::kWaiting && phase != Phase::kStopping && !watched) {
      changed_.wait(lock, changed);
      continue;
    }
    if (changed_.wait_for(lock, watched ? options_.watchdog / 2 : options_.progress_interval, changed)) continue;
    if (watched) {
      if (!is_alive_ || is_alive_()) tell("WATCHDOG=1");
      continue;
    }
    if (makes_progress()) {
      tell("EXTEND_TIMEOUT_USEC=" + microseconds(kExtension * options_.progress_interval));
    } else if (phase == Phase::kWaiting) {
      logger_.warn("the member does not serve yet, and waits for others; telling the init daemon that the start is over");
      phase_ = Phase::kServing;
      tell("READY=1");
    }
  }
}

bool ServiceManager::makes_progress() {
  // A member that waits uses the processor too, for its ticks and its attempts to connect.
  if (phase_ == Phase::kWaiting) {
    const std::uint64_t now = progress_();
    return std::exchange(last_progress_, now) != now;
  }
  const base::Duration now = processor_time();
  return now - std::exchange(last_processor_time_, now) >= kProgress;
}

void ServiceManager::tell(std::string_view message) {
  const bool ready = message.starts_with("READY=1");
  const auto sent = send(message);
  if (sent) {
    if (ready) logger_.info("successfully notified init daemon");
    return;
  }
  if (!ready && complained_) return;
  complained_ = true;
  logger_.error(ready ? "failed to notify systemd for readiness" : "failed to notify systemd", {{"error", sent.error().message()}});
}

base::Result<> ServiceManager::send(std::string_view message) const {
  const std::string where = "NOTIFY_SOCKET=" + options_.socket;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (options_.socket.size() >= sizeof address.sun_path) return base::errno_error(ENAMETOOLONG, where);
  std::memcpy(address.sun_path, options_.socket.data(), options_.socket.size());
  // An abstract name begins with a zero byte. Only the length tells where it ends.
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + options_.socket.size());
  const int descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return base::errno_error(errno, where);
  ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &kSendTimeout, sizeof kSendTimeout);
  const ssize_t sent = ::sendto(descriptor, message.data(), message.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address), size);
  const int why = errno;
  ::close(descriptor);
  if (sent < 0) return base::errno_error(why, where);
  return {};
}

}  // namespace etcdpp::server
