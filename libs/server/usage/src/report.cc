#include <etcdpp/usage/report.h>

#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include <etcdpp/base/bytes.h>

#include "rows.h"

namespace etcdpp::usage {
namespace {

/// For the ranking, this many bytes weigh as much as one small call.
constexpr double kBytesPerCall = 2048;

}  // namespace

std::string Client::text() const {
  if (address.empty()) return "other clients";
  std::string details = user.empty() ? std::string() : "user " + user;
  if (!agent.empty()) details += (details.empty() ? "" : ", ") + agent;
  return base::printable(details.empty() ? address : address + " (" + details + ")");
}

double Counts::traffic_weight() const {
  return calls + writes + events / 4 + (received_bytes + sent_bytes) / kBytesPerCall + wait_seconds;
}

double Traffic::weight() const {
  return count + bytes / kBytesPerCall;
}

Counts Report::total() const {
  Counts sum;
  for (const ClientRow& row : clients)
    for (const auto counter : kCounters) sum.*counter += row.counts.*counter;
  return sum;
}

const ClientRow* Report::busiest_client() const {
  const ClientRow* best = nullptr;
  for (const ClientRow& row : clients)
    if (!row.client->address.empty() && row.counts.traffic_weight() > (best ? best->counts.traffic_weight() : 0.0))
      best = &row;
  return best;
}

const PrefixRow* Report::busiest_prefix() const {
  const PrefixRow* best = nullptr;
  for (const auto* rows : {&writes, &reads, &events})
    if (!rows->empty() && (!best || rows->front().traffic.weight() > best->traffic.weight())) best = &rows->front();
  return best;
}

Report combine(std::vector<Report> parts) {
  Report sum;
  std::map<std::int64_t, LeaseSample> leases;
  for (Report& part : parts) {
    sum.window_seconds = std::max(sum.window_seconds, part.window_seconds);
    sum.congested_seconds = std::max(sum.congested_seconds, part.congested_seconds);
    sum.incomplete = sum.incomplete || part.incomplete;
    for (ClientRow& row : part.clients) row.counts.leases = 0;
    append_rows(part, 1, sum);
    for (const LeaseSample& sample : part.leases) {
      LeaseSample& known = leases.try_emplace(sample.id, sample).first->second;
      // All threads sample by the same hash, so the finest sample contains the others.
      const std::uint32_t weight = std::min(known.weight, sample.weight);
      if (sample.age_ms < known.age_ms) known = sample;
      known.weight = weight;
    }
  }
  for (auto& [id, sample] : leases) {
    sum.clients.push_back({sample.client, {.leases = static_cast<double>(sample.weight)}});
    sum.leases.push_back(std::move(sample));
  }
  compact(sum, std::numeric_limits<std::size_t>::max());
  std::erase_if(sum.clients, [](const ClientRow& row) { return row.counts.weight() == 0; });
  return sum;
}

}  // namespace etcdpp::usage
