#pragma once

#include <cstdint>
#include <string>

namespace etcdpp::base {

/// Formats a size for people, as etcd does: in SI units, with one decimal place below 10 ("2.1 GB", "25 kB", "412 MB").
std::string human_bytes(std::uint64_t bytes);

}  // namespace etcdpp::base
