#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace etcdpp::wal {

/// A JSON array of strings as Go writes it, with escaped HTML characters.
std::string quoted_list(const std::vector<std::string>& items);

}  // namespace etcdpp::wal
