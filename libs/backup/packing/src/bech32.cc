#include "bech32.h"

#include <array>
#include <cctype>
#include <cstdint>

namespace etcdpp::packing {
namespace {

constexpr std::string_view kLowerDigits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
constexpr std::string_view kUpperDigits = "QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L";
constexpr std::size_t kChecksumDigits = 6;

std::uint32_t with_digit(std::uint32_t checksum, std::uint32_t digit) {
  constexpr std::array<std::uint32_t, 5> kGenerator{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
  std::uint32_t next = (checksum & 0x1ffffff) << 5 ^ digit;
  for (std::size_t bit = 0; bit < kGenerator.size(); ++bit)
    if ((checksum >> (25 + bit) & 1) != 0) next ^= kGenerator[bit];
  return next;
}

std::uint32_t checksum_of_prefix(std::string_view prefix) {
  std::uint32_t checksum = 1;
  for (const char c : prefix) checksum = with_digit(checksum, std::tolower(c) >> 5);
  checksum = with_digit(checksum, 0);
  for (const char c : prefix) checksum = with_digit(checksum, std::tolower(c) & 31);
  return checksum;
}

}  // namespace

std::optional<base::Bytes> decode_bech32(std::string_view prefix, std::string_view text) {
  if (!text.starts_with(prefix) || text.size() <= prefix.size() + kChecksumDigits || text[prefix.size()] != '1')
    return std::nullopt;
  text.remove_prefix(prefix.size() + 1);
  const std::string_view digits = std::isupper(prefix.front()) != 0 ? kUpperDigits : kLowerDigits;
  std::uint32_t checksum = checksum_of_prefix(prefix), waiting = 0, bits = 0;
  base::Bytes bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::size_t digit = digits.find(text[i]);
    if (digit == std::string_view::npos) return std::nullopt;
    checksum = with_digit(checksum, digit);
    if (i + kChecksumDigits >= text.size()) continue;
    waiting = waiting << 5 | digit;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes += static_cast<char>(waiting >> bits);
    waiting &= (1u << bits) - 1;
  }
  if (checksum != 1 || bits >= 5 || waiting != 0) return std::nullopt;
  return bytes;
}

}  // namespace etcdpp::packing
