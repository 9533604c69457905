#include "password_prompt.h"

#include <termios.h>
#include <unistd.h>

#include <istream>
#include <ostream>

#include <etcdpp/base/text.h>

#include "interruption.h"

namespace etcdpp::ctl {

std::string ask_password(std::string_view question, std::istream& in, std::ostream& out) {
  termios before{};
  const bool is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;
  const auto show_typing = [&] {
    if (is_terminal) tcsetattr(STDIN_FILENO, TCSANOW, &before);
  };
  const Interruption interruption(show_typing);
  termios hidden = before;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  if (is_terminal) tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
  out << question << std::flush;  // After this, the answer may come at once.
  std::string line;
  std::getline(in, line);
  show_typing();
  out << '\n' << std::flush;
  return std::string(base::trimmed(line));
}

}  // namespace etcdpp::ctl
