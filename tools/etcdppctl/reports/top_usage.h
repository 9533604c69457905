#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <etcdpp/usage/report.h>

namespace etcdpp::ctl {

/// The rows of a usage::Report that `top` and `ui` show. Each list has its heaviest row first.
struct TopUsage {
  double seconds = 0;                       ///< The rates are means over this time.
  std::vector<usage::ClientRow> clients{};  ///< Those with traffic.
  std::vector<usage::ClientRow> holders{};  ///< Those with watchers or leases.
  std::vector<usage::PrefixRow> reads{}, writes{}, events{}, watchers{};
};

TopUsage select_usage(const usage::Report& report, std::size_t max_clients, std::size_t max_prefixes);

/// The tables that have rows, each after an empty line and with at most `max_rows`. The text is printable ASCII.
std::string usage_text(const TopUsage& shown, std::size_t max_rows);

}  // namespace etcdpp::ctl
