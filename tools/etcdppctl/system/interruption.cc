#include "interruption.h"

#include <unistd.h>

#include <utility>

namespace etcdpp::ctl {
namespace {

std::atomic<Interruption*> innermost = nullptr;  // A handler can use only global variables.

[[noreturn]] void end_by(int signal) {
  std::signal(signal, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  std::raise(signal);
  ::_exit(128 + signal);  // The first process of a container survives its own signal.
}

}  // namespace

Interruption::Interruption(std::function<void()> undo) : undo_(std::move(undo)), outer_(innermost) {
  innermost = this;
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    outer_handlers_[i] = std::signal(kSignals[i], on_signal);
    if (outer_handlers_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
  }
}

Interruption::~Interruption() {
  for (std::size_t i = 0; i < kSignals.size(); ++i) std::signal(kSignals[i], outer_handlers_[i]);
  innermost = outer_;
  if (undo_) resume();
}

void Interruption::defer(std::chrono::seconds patience) {
  patience_seconds_ = static_cast<unsigned>(patience.count());
  deferred_ = true;
  // A handler in another thread may have begun to undo the work.
  if (undo_ && happened()) undo_and_end();
}

void Interruption::resume() {
  deferred_ = false;
  if (happened()) undo_and_end();
}

void Interruption::on_signal(int signal) {
  Interruption* const self = innermost;
  if (self == nullptr) end_by(signal);
  if (signal == SIGALRM) self->undo_and_end();
  const bool is_first = self->signal_.exchange(signal) == 0;
  if (!self->deferred_) self->undo_and_end();
  if (!is_first || signal == SIGQUIT) end_by(signal);
  if (self->patience_seconds_ == 0) return;
  std::signal(SIGALRM, on_signal);
  ::alarm(self->patience_seconds_);
}

void Interruption::undo_and_end() const {
  for (const Interruption* each = this; each != nullptr; each = each->outer_)
    if (each->undo_) each->undo_();
  end_by(signal_);
}

}  // namespace etcdpp::ctl
