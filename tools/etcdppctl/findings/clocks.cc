#include "clocks.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

constexpr double kClockToleranceSeconds = 2;

/// By the id of the member, and relative to this machine.
std::map<std::uint64_t, ClockReading> clock_readings(const ClusterReport& report) {
  std::map<std::uint64_t, ClockReading> best;
  for (const MemberAnswer& answer : report.members) {
    const double own = answer.clock.value_or(ClockReading()).ahead_seconds;
    std::map<std::uint64_t, ClockReading> measured{{answer.member.id(), {own, 0}}};
    for (const auto& [id, peer] : answer.metrics.peers)
      if (peer.clock_ahead_seconds && report.find(id)) measured[id] = {own + *peer.clock_ahead_seconds, 0};
    if (measured.size() > std::max<std::size_t>(best.size(), 1)) best = std::move(measured);
  }
  // The error of the measuring member's date is in all its readings, so it counts against the other dates.
  double shared_error = 0;
  for (const MemberAnswer& answer : report.members)
    if (answer.clock && best.contains(answer.member.id()))
      shared_error = std::max(shared_error, answer.clock->error_seconds);
  for (const MemberAnswer& answer : report.members)
    if (answer.clock)
      best.try_emplace(answer.member.id(),
                       ClockReading{answer.clock->ahead_seconds, answer.clock->error_seconds + shared_error});
  return best;
}

bool clocks_agree(const ClockReading& one, const ClockReading& other) {
  return std::abs(one.ahead_seconds - other.ahead_seconds) <=
         kClockToleranceSeconds + one.error_seconds + other.error_seconds;
}

}  // namespace

AgreedTime agreed_time(const ClusterReport& report) {
  const std::map<std::uint64_t, ClockReading> readings = clock_readings(report);
  AgreedTime time{.now_seconds = report.now_seconds};
  if (readings.empty()) return time;
  const ClockReading here{.ahead_seconds = 0, .error_seconds = 1};
  const auto support = [&](const auto& reading) {
    const auto members =
        std::ranges::count_if(readings, [&](const auto& other) { return clocks_agree(reading.second, other.second); });
    return std::pair(members + (clocks_agree(reading.second, here) ? 1 : 0), -std::abs(reading.second.ahead_seconds));
  };
  const auto winner = std::ranges::max_element(readings, {}, support);
  const ClockReading agreed = winner->second;
  // One member alone does not outvote this machine.
  if (!clocks_agree(agreed, here) && support(*winner).first > 1) time.now_seconds += std::llround(agreed.ahead_seconds);
  for (const auto& [id, reading] : readings)
    if (!clocks_agree(reading, agreed)) time.odd[id] = reading.ahead_seconds - agreed.ahead_seconds;
  return time;
}

void diagnose_clocks(const ClusterReport& report, Findings& found) {
  constexpr double kLongestShownSeconds = 1e9;
  for (const auto& [id, ahead] : agreed_time(report).odd) {
    const MemberAnswer& answer = *report.find(id);
    const std::chrono::seconds difference(std::llround(std::min(std::abs(ahead), kLongestShownSeconds)));
    found.push_back({"clock-differs",
                     {answer.subject()},
                     fmt::format("The clock of {} is {} {} the others, so tokens and certificates may be refused. Set "
                                 "it, and check the time service of that machine.",
                                 answer.title(), go_duration(difference), ahead > 0 ? "ahead of" : "behind")});
  }
}

}  // namespace etcdpp::ctl
