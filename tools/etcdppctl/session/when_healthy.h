#pragma once

#include <chrono>
#include <thread>

#include <etcdpp/client/errc.h>

namespace etcdpp::ctl {

/// Repeats a membership change for up to 20 seconds, while the members have not been connected for long enough.
template <typename Change>
auto when_healthy(const Change& change) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(500))) {
    auto changed = change();
    if (changed || !client::description(changed.error()).contains("unhealthy cluster") ||
        std::chrono::steady_clock::now() > deadline)
      return changed;
  }
}

/// The same for adding a member. Its ID comes from its peer URLs and the current second, and a removed ID is refused.
template <typename Add>
auto add_when_healthy(const Add& add) {
  auto added = when_healthy(add);
  if (added || !client::description(added.error()).contains("member not found")) return added;
  std::this_thread::sleep_for(std::chrono::seconds(1));
  return when_healthy(add);
}

}  // namespace etcdpp::ctl
