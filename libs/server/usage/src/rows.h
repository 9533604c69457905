#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/usage/report.h>

namespace etcdpp::usage {

/// The address without its port.
std::string host_of(std::string_view address);

/// Appends the rows of `from` to those of `to`, with all numbers multiplied by `factor`.
void append_rows(const Report& from, double factor, Report& to);

/// Adds up the rows that have the same name, and sorts them by weight. While there are more than `max_rows`, the light
/// ones get less exact names, so that they add up too: a client loses its port, and a prefix its last segments. The
/// totals never change, and many light rows that are heavy together show as one.
void compact(std::vector<ClientRow>& rows, std::size_t max_rows);
void compact(std::vector<PrefixRow>& rows, std::size_t max_rows);
void compact(Report& report, std::size_t max_rows);

}  // namespace etcdpp::usage
