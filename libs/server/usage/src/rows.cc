#include "rows.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <memory>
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

std::size_t hash_of(const std::string& text) {
  return std::hash<std::string>()(text);
}
std::size_t hash_of(const Client& client) {
  return hash_of(client.address) + 3 * hash_of(client.user) + 5 * hash_of(client.agent);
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
  std::vector<Row*> ranked;
  std::vector<Row*> by_hash(std::bit_ceil(2 * rows.size()));  // with linear probing
  const std::size_t mask = by_hash.size() - 1;
  for (Row& row : rows) {
    std::size_t slot = hash_of(name_of(row)) & mask;
    while (by_hash[slot] && name_of(*by_hash[slot]) != name_of(row)) slot = (slot + 1) & mask;
    if (by_hash[slot]) {
      add_to(*by_hash[slot], row);
    } else {
      by_hash[slot] = ranked.emplace_back(&row);
    }
  }
  std::ranges::stable_sort(ranked, [](const Row* a, const Row* b) { return weight_of(*a) > weight_of(*b); });
  std::vector<Row> sums;
  sums.reserve(ranked.size());
  for (Row* row : ranked) sums.push_back(std::move(*row));
  rows = std::move(sums);
}

/// Takes the ports from the clients of all rows after the first `kept`.
template <typename Row>
void drop_ports(std::vector<Row>& rows, std::size_t kept) {
  Client name;
  ClientRef host;  // Neighbours often have the same.
  for (Row& row : std::span(rows).subspan(kept)) {
    name = *row.client;
    name.address = host_of(name.address);
    if (!host || *host != name) host = std::make_shared<const Client>(name);
    row.client = host;
  }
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
  drop_ports(shares, 1);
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
  drop_ports(rows, max_rows / 2);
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
