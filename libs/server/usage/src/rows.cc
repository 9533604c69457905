#include "rows.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <span>
#include <utility>

namespace etcdpp::usage {
namespace {

constexpr std::size_t kClientsPerPrefix = 3;

const Client& name_of(const ClientRow& row) {
  return *row.client;
}
const Client& name_of(const PrefixRow::Share& share) {
  return *share.client;
}
const std::string& name_of(const PrefixRow& row) {
  return row.prefix;
}

double weight_of(const ClientRow& row) {
  return row.counts.weight();
}
double weight_of(const PrefixRow::Share& share) {
  return share.traffic.weight();
}
double weight_of(const PrefixRow& row) {
  return row.traffic.weight();
}

void add_to(Traffic& sum, const Traffic& more) {
  sum.count += more.count;
  sum.bytes += more.bytes;
}
void add_to(ClientRow& sum, const ClientRow& more) {
  for (const auto counter : kCounters) sum.counts.*counter += more.counts.*counter;
}
void add_to(PrefixRow::Share& sum, const PrefixRow::Share& more) {
  add_to(sum.traffic, more.traffic);
}
void add_to(PrefixRow& sum, const PrefixRow& more) {
  add_to(sum.traffic, more.traffic);
  sum.clients.insert(sum.clients.end(), more.clients.begin(), more.clients.end());
}

/// Leaves one row for each name, the heaviest first.
template <typename Row>
void add_up(std::vector<Row>& rows) {
  if (rows.size() < 2) return;
  auto by_name = [](const Row* a, const Row* b) { return name_of(*a) < name_of(*b); };
  std::set<Row*, decltype(by_name)> distinct;
  for (Row& row : rows)
    if (const auto [first, added] = distinct.insert(&row); !added) add_to(**first, row);
  std::vector<Row*> ranked(distinct.begin(), distinct.end());
  std::ranges::stable_sort(ranked, [](const Row* a, const Row* b) { return weight_of(*a) > weight_of(*b); });
  std::vector<Row> sums;
  sums.reserve(ranked.size());
  for (Row* row : ranked) sums.push_back(std::move(*row));
  rows = std::move(sums);
}

ClientRef without_port(const ClientRef& client) {
  Client host = *client;
  host.address = host_of(host.address);
  return std::make_shared<const Client>(std::move(host));
}

/// Cuts a prefix after this many segments. A leading slash ends none.
void keep_segments(std::string& prefix, int segments) {
  std::size_t slash = 0;
  for (int i = 0; i < segments && slash != std::string::npos; ++i) slash = prefix.find('/', slash + 1);
  if (slash != std::string::npos) prefix.resize(slash + 1);
}

void compact_shares(std::vector<PrefixRow::Share>& shares) {
  add_up(shares);
  if (shares.size() <= kClientsPerPrefix) return;
  // A pool of connections must not lose against a single one that does less.
  for (PrefixRow::Share& share : std::span(shares).subspan(1)) share.client = without_port(share.client);
  add_up(shares);
  shares.resize(std::min(shares.size(), kClientsPerPrefix));
  shares.shrink_to_fit();
}

}  // namespace

std::string host_of(std::string_view address) {
  return std::string(address.ends_with(']') ? address : address.substr(0, address.rfind(':')));
}

void append_rows(const Report& from, double factor, Report& to) {
  const auto scale = [factor](Traffic& traffic) { traffic = {traffic.count * factor, traffic.bytes * factor}; };
  for (const ClientRow& row : from.clients) {
    Counts& counts = to.clients.emplace_back(row).counts;
    for (const auto counter : kCounters) counts.*counter *= factor;
  }
  for (const auto list : kPrefixLists) {
    for (const PrefixRow& row : from.*list) {
      PrefixRow& copy = (to.*list).emplace_back(row);
      scale(copy.traffic);
      for (PrefixRow::Share& share : copy.clients) scale(share.traffic);
    }
  }
}

void compact(std::vector<ClientRow>& rows, std::size_t max_rows) {
  add_up(rows);
  if (rows.size() <= max_rows) return;
  for (ClientRow& row : std::span(rows).subspan(max_rows / 2)) row.client = without_port(row.client);
  add_up(rows);
  if (rows.size() <= max_rows) return;
  const ClientRef others = std::make_shared<const Client>();
  for (ClientRow& row : std::span(rows).subspan(max_rows - 1)) row.client = others;
  add_up(rows);
}

void compact(std::vector<PrefixRow>& rows, std::size_t max_rows) {
  add_up(rows);
  for (const int segments : std::array{5, 3, 2, 1}) {
    if (rows.size() <= max_rows) break;
    for (PrefixRow& row : std::span(rows).subspan(max_rows / 2)) keep_segments(row.prefix, segments);
    add_up(rows);
  }
  if (rows.size() > max_rows) {
    for (PrefixRow& row : std::span(rows).subspan(max_rows - 1)) row.prefix.clear();
    add_up(rows);
  }
  for (PrefixRow& row : rows) compact_shares(row.clients);
}

void compact(Report& report, std::size_t max_rows) {
  compact(report.clients, max_rows);
  for (const auto list : kPrefixLists) compact(report.*list, max_rows);
}

}  // namespace etcdpp::usage
