#include <cstdint>
#include <map>
#include <string>

#include <fmt/format.h>

#include "checkers.h"

namespace etcdpp::sim {

void check_admission(const Replay& replay, const History& history, const Report& report) {
  constexpr std::uint64_t kMaxHeaderBytes = 64;
  const auto min_cost = [](const Write& write) { return write.request.size() + server::Admission::kOverheadBytes; };
  for (std::size_t i = 0; i < history.writes.size(); ++i) {
    const Write& write = history.writes[i];
    if (write.dropped && replay.outcomes.contains(write.id))
      report(fmt::format("admission: write {} was dropped, and is in the log", i));
    // While a write waits, no other client of its member gets more through the window than that write costs.
    std::map<std::size_t, std::uint64_t> overtaken_by;
    for (std::size_t j = i + 1; j < history.writes.size() && history.writes[j].asked < write.dequeued; ++j) {
      const Write& later = history.writes[j];
      const bool competes = later.member == write.member && later.field != server::RequestField::kCompaction;
      if (competes && later.answered != 0 && later.answered < write.dequeued)
        overtaken_by[later.client] += min_cost(later);
    }
    for (const auto& [client, cost] : overtaken_by)
      if (cost > min_cost(write) + kMaxHeaderBytes)
        report(fmt::format("admission: write {} of {} bytes starved while client {} wrote {}", i, min_cost(write),
                           client, cost));
  }
}

void check_window(server::Member& member, bool clients_idle, const Report& report) {
  const server::WriteQueue::Stats stats = member.proposer().admission_stats();
  if (clients_idle && stats.in_flight_bytes + stats.queued_bytes != 0)
    report(fmt::format("admission: no client waits, but {} bytes are in flight and {} are queued",
                       stats.in_flight_bytes, stats.queued_bytes));
  if (stats.queued_writes != 0 && stats.in_flight_bytes == 0)
    report(fmt::format("admission: {} writes wait for an empty window", stats.queued_writes));
}

}  // namespace etcdpp::sim
