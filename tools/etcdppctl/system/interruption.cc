#include "interruption.h"

#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstring>

namespace etcdpp::ctl {
namespace {

constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP};

// A handler can use only global variables.
std::array<char, PATH_MAX> file_to_remove;
volatile std::sig_atomic_t interrupted = 0;

void end_process(int signal) {
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void remove_and_end(int signal) {
  ::unlink(file_to_remove.data());
  end_process(signal);
}

void note(int signal) {
  if (interrupted) end_process(signal);
  interrupted = signal;
}

/// A signal that the parent process ignores stays ignored, as under nohup.
void handle(void (*handler)(int)) {
  for (const int signal : kSignals)
    if (std::signal(signal, handler) == SIG_IGN) std::signal(signal, SIG_IGN);
}

}  // namespace

Interruption::Interruption() {
  interrupted = 0;
  handle(note);
}

void Interruption::remove_at_signal(const std::string& unfinished_file) {
  // The kernel accepts no longer path, so the file cannot exist.
  if (unfinished_file.size() >= file_to_remove.size()) return;
  std::memcpy(file_to_remove.data(), unfinished_file.c_str(), unfinished_file.size() + 1);
  handle(remove_and_end);
  if (happened()) remove_and_end(signal());
}

Interruption::~Interruption() {
  handle(SIG_DFL);
  if (passes_on_ && happened()) end_process(signal());
}

int Interruption::signal() const { return interrupted; }

}  // namespace etcdpp::ctl
