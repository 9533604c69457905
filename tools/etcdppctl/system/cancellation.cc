#include "cancellation.h"

#include <unistd.h>

#include <chrono>
#include <csignal>
#include <utility>

namespace etcdpp::ctl {

Cancellation::Cancellation(std::string temporary_file)
    : temporary_file_(std::move(temporary_file)), watcher_([this](const std::stop_token& stop) { watch(stop); }) {}

Cancellation::~Cancellation() {
  if (asked()) end_process();
}

void Cancellation::watch(const std::stop_token& stop) const {
  constexpr std::chrono::milliseconds kStep(20), kPatience(10'000);
  for (std::chrono::milliseconds waited{}; !stop.stop_requested(); std::this_thread::sleep_for(kStep))
    if (asked() && (waited += kStep) >= kPatience) end_process();
}

void Cancellation::end_process() const {
  if (!temporary_file_.empty()) ::unlink(temporary_file_.c_str());
  std::signal(interruption_.signal(), SIG_DFL);
  std::raise(interruption_.signal());
}

}  // namespace etcdpp::ctl
