#include "terminal.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string_view>

namespace etcdpp::waldump {

bool output_is_terminal() { return ::isatty(STDOUT_FILENO) == 1; }

bool output_has_colors() {
  const char* term = std::getenv("TERM");
  const char* no_color = std::getenv("NO_COLOR");
  return output_is_terminal() && term && std::string_view(term) != "dumb" && !(no_color && *no_color);
}

bool wait_for_more(std::chrono::milliseconds time) {
  // Without requested events, poll() still reports that the reader is gone.
  pollfd out{STDOUT_FILENO, 0, 0};
  const int n = ::poll(&out, 1, static_cast<int>(time.count()));
  if (n <= 0 || (out.revents & POLLNVAL)) return n == 0 || errno == EINTR;
  return (out.revents & (POLLERR | POLLHUP)) == 0;
}

}  // namespace etcdpp::waldump
