#include "top_usage.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include <etcdpp/base/bytes.h>

#include "text/text_columns.h"
#include "top_reading.h"

namespace etcdpp::ctl {
namespace {

using UsageCells = std::vector<std::string>;

template <typename Row>
std::vector<Row> first_rows(std::vector<Row> rows, std::size_t max_rows) {
  rows.resize(std::min(rows.size(), max_rows));
  return rows;
}

template <typename Measure>
std::vector<usage::ClientRow> ranked_clients(std::vector<usage::ClientRow> rows, const Measure& measure) {
  std::erase_if(rows, [&](const usage::ClientRow& row) { return measure(row) == 0; });
  std::ranges::stable_sort(rows, std::greater{}, measure);
  return rows;
}

/// One long name must not push the other columns off the screen. The JSON has all of it.
std::string name_cell(const std::string& name, std::size_t max_width, const char* if_empty = "-") {
  const std::string text = name.empty() ? std::string(if_empty) : base::printable(name);
  return text.size() <= max_width ? text : text.substr(0, max_width - 3) + "...";
}

std::string count_cell(double count) {
  return fmt::format("{:.0f}", count);
}

/// The cells that name a client, around its numbers.
UsageCells client_cells(const usage::Client& client, const UsageCells& numbers) {
  UsageCells cells{name_cell(client.address, 60, "(others)"), name_cell(client.user, 32), name_cell(client.member, 32)};
  cells.insert(cells.end(), numbers.begin(), numbers.end());
  cells.push_back(name_cell(client.agent, 60));
  return cells;
}

UsageCells traffic_cells(const usage::ClientRow& row) {
  const usage::Counts& rates = row.counts;
  return client_cells(*row.client, {rate_text(rates.calls), bytes_text(rates.received_bytes),
                                    bytes_text(rates.sent_bytes), rate_text(rates.keys_read), rate_text(rates.writes),
                                    rate_text(rates.events), rate_text(rates.wait_seconds), rate_text(rates.refusals)});
}

UsageCells holder_cells(const usage::ClientRow& row) {
  return client_cells(*row.client, {count_cell(row.counts.watchers), count_cell(row.counts.leases)});
}

UsageCells prefix_cells(const usage::PrefixRow& row, UsageCells numbers) {
  const usage::PrefixRow::Share& top = row.clients.front();
  const double share = row.traffic.weight() > 0 ? top.traffic.weight() / row.traffic.weight() : 0;
  numbers.push_back(name_cell(row.prefix, 100, "(no common prefix)"));
  numbers.push_back(
      fmt::format("{:3.0f}% {}", 100 * share, usage::Client{top.client->address, top.client->user}.text()));
  return numbers;
}

UsageCells prefix_rate_cells(const usage::PrefixRow& row) {
  return prefix_cells(row, {rate_text(row.traffic.count), bytes_text(row.traffic.bytes)});
}

UsageCells watched_prefix_cells(const usage::PrefixRow& row) {
  return prefix_cells(row, {count_cell(row.traffic.count)});
}

}  // namespace

TopUsage select_usage(const usage::Report& report, std::size_t max_clients, std::size_t max_prefixes) {
  const auto traffic = [](const usage::ClientRow& row) { return row.counts.traffic_weight(); };
  // Shares count, so that a leak of leases shows among clients that have many more watchers.
  const auto held = [total = report.total()](const usage::ClientRow& row) {
    return row.counts.watchers / std::max(total.watchers, 100.0) + row.counts.leases / std::max(total.leases, 100.0);
  };
  return {.seconds = report.window_seconds,
          .clients = first_rows(ranked_clients(report.clients, traffic), max_clients),
          .holders = first_rows(ranked_clients(report.clients, held), max_clients),
          .reads = first_rows(report.reads, max_prefixes),
          .writes = first_rows(report.writes, max_prefixes),
          .events = first_rows(report.events, max_prefixes),
          .watchers = first_rows(report.watchers, max_prefixes)};
}

std::string usage_text(const TopUsage& shown, std::size_t max_rows) {
  std::string text;
  const auto add_table = [&](const UsageCells& headings, const auto& rows, auto cells_of) {
    std::vector<UsageCells> lines(std::min(rows.size(), max_rows));
    for (std::size_t i = 0; i < lines.size(); ++i) lines[i] = cells_of(rows[i]);
    if (!lines.empty()) text += "\n" + text_columns(headings, lines);
  };
  add_table({"CLIENT", "USER", "AT", "CALLS/S", "IN/S", "OUT/S", "KEYS/S", "WRITES/S", "EVENTS/S", "WAITING",
             "REFUSED/S", "AGENT"},
            shown.clients, traffic_cells);
  add_table({"WRITES/S", "BYTES/S", "PREFIX", "TOP WRITER"}, shown.writes, prefix_rate_cells);
  add_table({"READS/S", "BYTES/S", "PREFIX", "TOP READER"}, shown.reads, prefix_rate_cells);
  add_table({"HOLDER", "USER", "AT", "WATCHERS", "LEASES", "AGENT"}, shown.holders, holder_cells);
  add_table({"WATCHERS", "PREFIX", "TOP HOLDER"}, shown.watchers, watched_prefix_cells);
  add_table({"EVENTS/S", "BYTES/S", "PREFIX", "TOP RECEIVER"}, shown.events, prefix_rate_cells);
  return text;
}

}  // namespace etcdpp::ctl
