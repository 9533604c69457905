#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// A client that holds fewer watchers or leases is not suspected of a leak.
constexpr double kMinLeakedItems = 1000;

/// The same for all connections of one program, as far as a member can tell.
std::tuple<std::string, std::string, std::string> program_of(const usage::Client& client) {
  const std::size_t end = client.address.ends_with(']') ? std::string::npos : client.address.rfind(':');
  return {client.address.substr(0, end), client.user, client.agent};
}

/// The watchers or leases of one program.
struct Holding {
  const usage::ClientRow* largest = nullptr;  ///< its connection that has the most
  double count = 0;
};

Holding largest_holding(const usage::Report& clients, double usage::Counts::* counter) {
  std::map<std::tuple<std::string, std::string, std::string>, Holding> programs;
  Holding best;
  for (const usage::ClientRow& row : clients.clients) {
    if (row.client->address.empty()) continue;
    Holding& holding = programs[program_of(*row.client)];
    holding.count += row.counts.*counter;
    if (!holding.largest || row.counts.*counter > holding.largest->counts.*counter) holding.largest = &row;
    if (holding.count > best.count) best = holding;
  }
  return best;
}

/// A sentence of `words` and the prefix in which the client has the largest share. Empty if it has none.
std::string main_prefix_text(const std::vector<usage::PrefixRow>& rows, const usage::Client& client,
                             std::string_view words) {
  const usage::PrefixRow* best = nullptr;
  double most = 0;
  for (const usage::PrefixRow& row : rows) {
    for (const usage::PrefixRow::Share& share : row.clients) {
      if (program_of(*share.client) != program_of(client) || share.traffic.count <= most) continue;
      best = &row;
      most = share.traffic.count;
    }
  }
  return best ? fmt::format(" {} {}.", words, go_quote(best->prefix)) : "";
}

std::string growth_text(double per_second) {
  return per_second >= 1 ? fmt::format("{:.0f} per second", per_second)
                         : fmt::format("{:.0f} per hour", per_second * 3600);
}

void diagnose_overload(const MemberAnswer& answer, Findings& found) {
  const usage::Report& clients = *answer.clients;
  if (!clients.congested()) return;
  std::string what = fmt::format("{} is overloaded: requests have {} during {:.0f} of the last {:.0f} seconds.",
                                 answer.title(), clients.total().refusals > 0 ? "waited or been refused" : "waited",
                                 clients.congested_seconds, clients.window_seconds);
  if (const usage::ClientRow* row = clients.busiest_client())
    what += " Its heaviest client is " + row->client->text() + ".";
  if (const usage::PrefixRow* row = clients.busiest_prefix())
    what += " Its busiest prefix is " + go_quote(row->prefix) + ".";
  found.push_back(
      {"overloaded", {answer.subject()}, what + " Slow down or stop the heaviest clients; `top` lists them."});
}

void diagnose_watchers(const MemberAnswer& answer, Findings& found) {
  const Holding holding = largest_holding(*answer.clients, &usage::Counts::watchers);
  if (answer.metrics.watcher_growth_per_second <= 0 || holding.count < kMinLeakedItems) return;
  const usage::Client& holder = *holding.largest->client;
  found.push_back(
      {"watcher-leak",
       {answer.subject()},
       fmt::format("The number of watchers on {} keeps growing, by {}. The client {} holds {:.0f} of them.{} "
                   "If that is a leak, restart the client, and make it cancel its watches.",
                   answer.title(), growth_text(answer.metrics.watcher_growth_per_second), holder.text(), holding.count,
                   main_prefix_text(answer.clients->watchers, holder, "It mainly watches"))});
}

void diagnose_leases(const ClusterReport& report, Findings& found) {
  double growth = 0;
  for (const MemberAnswer& answer : report.members) growth = std::max(growth, answer.metrics.lease_growth_per_second);
  if (growth <= 0 || largest_holding(report.clients, &usage::Counts::leases).count < kMinLeakedItems) return;
  found.push_back({"lease-leak",
                   {},
                   fmt::format("The number of leases keeps growing, by {}.{} If that is a leak, stop the client, and "
                               "make it reuse or revoke its leases.",
                               growth_text(growth), lease_holder_text(report))});
}

}  // namespace

std::string lease_holder_text(const ClusterReport& report) {
  const Holding holding = largest_holding(report.clients, &usage::Counts::leases);
  if (!holding.largest) return "";
  const usage::Client& holder = *holding.largest->client;
  return fmt::format(" The client {} holds about {:.0f} leases.{}", holder.text(), holding.count,
                     main_prefix_text(report.clients.writes, holder, "It mainly writes to"));
}

std::string writer_text(const ClusterReport& report) {
  const auto bytes = [](const auto& one) { return one.traffic.bytes; };
  const auto row = std::ranges::max_element(report.clients.writes, {}, bytes);
  if (row == report.clients.writes.end() || row->clients.empty()) return "";
  return fmt::format(" Lately, the most bytes were written to {}, mainly by {}.", go_quote(row->prefix),
                     std::ranges::max_element(row->clients, {}, bytes)->client->text());
}

void diagnose_clients(const ClusterReport& report, Findings& found) {
  for (const MemberAnswer& answer : report.members) {
    if (!answer.clients) continue;
    // Without a leader, requests wait however few they are.
    if (answer.has_leader()) diagnose_overload(answer, found);
    diagnose_watchers(answer, found);
  }
  diagnose_leases(report, found);
}

}  // namespace etcdpp::ctl
