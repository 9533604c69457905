#include "live_screen.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include <etcdpp/base/text.h>

namespace etcdpp::ctl {
namespace {

constexpr std::string_view kEnter = "\x1b[?1049h\x1b[?25l";  // the other screen, without a cursor
constexpr std::string_view kLeave = "\x1b[?25h\x1b[?1049l";

constexpr std::array kCrashes{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};

// A handler can use only global variables.
termios saved_settings;
volatile std::sig_atomic_t settings_changed = 0;

void write_to_terminal(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return;
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
}

/// Calls only what a signal handler may call.
void restore_terminal() {
  write_to_terminal(kLeave);
  if (settings_changed) ::tcsetattr(STDIN_FILENO, TCSANOW, &saved_settings);
}

void restore_and_end(int signal) {
  restore_terminal();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

winsize terminal_size() {
  winsize window{};
  const bool known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_row > 0 && window.ws_col > 0;
  return known ? window : winsize{24, 80, 0, 0};
}

}  // namespace

bool LiveScreen::possible() {
  const char* term = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) == 1 && term && *term && std::string_view(term) != "dumb";
}

LiveScreen::LiveScreen() : interruption_(restore_terminal) {
  for (const int signal : kCrashes) std::signal(signal, restore_and_end);
  if (::tcgetattr(STDIN_FILENO, &saved_settings) == 0) {
    termios settings = saved_settings;
    settings.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    // Otherwise Ctrl-C would discard a key that poll() has just announced, and read() would wait for ever.
    settings.c_lflag |= NOFLSH;
    settings.c_cc[VMIN] = 1;
    settings.c_cc[VTIME] = 0;
    settings.c_cc[VSUSP] = _POSIX_VDISABLE;
    settings_changed = 1;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  } else {
    has_keys_ = false;
  }
  write_to_terminal(kEnter);
}

LiveScreen::~LiveScreen() {
  restore_terminal();
  settings_changed = 0;
  for (const int signal : kCrashes) std::signal(signal, SIG_DFL);
}

bool LiveScreen::fits(const std::string& text) { return std::ranges::count(text, '\n') <= terminal_size().ws_row; }

void LiveScreen::show(const std::string& text) {
  const winsize window = terminal_size();
  const std::size_t height = window.ws_row, width = window.ws_col;
  std::string out = "\x1b[H";
  std::string_view rest = text;
  for (std::size_t line = 0; line < height && !rest.empty(); ++line) {
    const std::string_view whole = base::take_until(rest, '\n');
    out += std::string(line == 0 ? "" : "\r\n") + std::string(whole.substr(0, width)) + "\x1b[K";
  }
  write_to_terminal(out + "\x1b[J");
}

char LiveScreen::key(std::chrono::milliseconds time) {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  if (::poll(&input, has_keys_ ? 1 : 0, static_cast<int>(time.count())) <= 0) return 0;
  char pressed = 0;
  if (::read(STDIN_FILENO, &pressed, 1) == 1) return pressed;
  has_keys_ = false;  // the end of the input
  return 0;
}

}  // namespace etcdpp::ctl
