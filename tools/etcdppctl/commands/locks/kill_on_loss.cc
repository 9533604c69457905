#include "kill_on_loss.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <stop_token>
#include <thread>

#include "system/guarded_child.h"

namespace etcdpp::ctl {
namespace {

/// The time between SIGTERM and SIGKILL.
std::chrono::milliseconds grace_of(const Candidacy::Assurance& lease) {
  return std::min(lease.ttl / 5, std::chrono::milliseconds(2000));
}

GuardedChild::Clock::time_point time_of_sigterm(const Candidacy::Assurance& lease) {
  constexpr std::chrono::milliseconds kTimeToKill{100};
  return lease.since + lease.ttl - kTimeToKill - grace_of(lease);
}

}  // namespace

Outcome<> run_until_loss(Session& session, Candidacy& candidacy, const std::vector<std::string>& command,
                         const std::vector<std::string>& settings) {
  // After an outage, the lock may be won before the lease has been renewed.
  Candidacy::Assurance first;
  while (GuardedChild::Clock::now() >= time_of_sigterm(first) - grace_of(first)) {
    const auto renewed = candidacy.await_renewal(first, candidacy.interruption());
    if (!renewed) return fail(kError, "the lease was lost or a signal came before the command could start");
    first = *renewed;
  }
  GuardedChild child;
  if (auto started = child.start(command, settings, time_of_sigterm(first), grace_of(first)); !started) return started;

  std::atomic<bool> gone = false;
  const auto on_loss = [&] {
    gone = true;
    child.end_now();
  };
  std::jthread watcher([&](const std::stop_token& stop) {
    if (candidacy.await_deletion(stop)) on_loss();
  });
  std::jthread renewer([&](const std::stop_token& stop) {
    for (auto lease = candidacy.await_renewal(first, stop); lease; lease = candidacy.await_renewal(*lease, stop)) {
      child.allow_until(time_of_sigterm(*lease));
      // The watch is silent if its member is frozen. This asks the member that has just answered.
      if (candidacy.is_lost({.timeout = grace_of(*lease)})) return on_loss();
    }
    if (!stop.stop_requested()) on_loss();
  });
  const GuardedChild::Ending ending = child.wait();
  watcher.request_stop();
  renewer.request_stop();

  if (!ending.forced) {
    if (!gone && !candidacy.is_lost(session.short_call())) return ending.outcome;
    return fail(kInterrupted, "the lock was lost by the time the command ended, so another process may have held it");
  }
  const std::string why = gone ? "the lock was lost" : "the lease of the lock could not be renewed in time";
  return fail(kInterrupted, why + (ending.survivors ? ", but some processes of the command outlived SIGKILL; end them"
                                                    : ", so the command was ended"));
}

}  // namespace etcdpp::ctl
