#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace etcdpp::net {

enum class Gunzip { kOk, kTooLarge, kMalformed };

/// Decompresses gzip, and replaces `out` by the result. It stops when the result exceeds `limit` bytes, so a small
/// message that expands enormously costs no more than that.
Gunzip gunzip(std::string_view compressed, std::size_t limit, std::string& out);

/// Compresses with gzip at the fastest level.
std::string gzip(std::string_view bytes);

}  // namespace etcdpp::net
