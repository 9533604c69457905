#pragma once

#include <cstdint>
#include <string_view>

namespace etcdpp::base {

/// Continues a CRC-32C (Castagnoli): crc32c(crc32c(0, a), b) == crc32c(0, a ‖ b). The values are those of Go's
/// crc32.Update. It uses the processor's CRC instruction if there is one, and tables otherwise.
std::uint32_t crc32c(std::uint32_t crc, std::string_view bytes);

/// Computes the same value, but always with tables. The tests compare the two functions.
std::uint32_t crc32c_portable(std::uint32_t crc, std::string_view bytes);

}  // namespace etcdpp::base
