#include <etcdpp/base/base64.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace etcdpp::base {
namespace {

constexpr std::string_view kBase64Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

constexpr auto kValues = [] {
  std::array<std::int8_t, 256> values{};
  values.fill(-1);
  for (std::size_t i = 0; i < kBase64Digits.size(); ++i) values[static_cast<unsigned char>(kBase64Digits[i])] = static_cast<std::int8_t>(i);
  return values;
}();

/// Writes 1 to 3 bytes as 4 digits.
void append_group(const unsigned char* bytes, std::size_t count, std::string& out) {
  const unsigned bits = static_cast<unsigned>(bytes[0] << 16 | (count > 1 ? bytes[1] << 8 : 0) | (count > 2 ? bytes[2] : 0));
  const char group[4] = {kBase64Digits[bits >> 18], kBase64Digits[bits >> 12 & 63], count > 1 ? kBase64Digits[bits >> 6 & 63] : '=', count > 2 ? kBase64Digits[bits & 63] : '='};
  out.append(group, sizeof group);
}

bool is_line_break(char c) { return c == '\n' || c == '\r'; }

}  // namespace

void Base64Writer::write(std::string_view bytes, std::string& out) {
  while (count_ > 0 && !bytes.empty()) {
    waiting_[count_++] = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    if (count_ < 3) continue;
    append_group(waiting_, 3, out);
    count_ = 0;
  }
  for (; bytes.size() >= 3; bytes.remove_prefix(3)) append_group(reinterpret_cast<const unsigned char*>(bytes.data()), 3, out);
  for (const char c : bytes) waiting_[count_++] = static_cast<unsigned char>(c);
}

void Base64Writer::end(std::string& out) {
  if (count_ > 0) append_group(waiting_, count_, out);
  count_ = 0;
}

std::string base64(std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  Base64Writer writer;
  writer.write(bytes, out);
  writer.end(out);
  return out;
}

bool decode_base64(std::string_view text, std::string& out) {
  const bool for_urls = text.find_first_of("-_") != std::string_view::npos;
  const bool padded = text.size() % 4 == 0;
  out.clear();
  out.reserve(text.size() / 4 * 3 + 3);
  std::uint32_t bits = 0;
  unsigned digits = 0;  // of the current group
  std::size_t at = 0;
  for (; at < text.size() && text[at] != '='; ++at) {
    char c = text[at];
    if (is_line_break(c)) continue;
    if (for_urls) c = c == '-' ? '+' : c == '_' ? '/' : c == '+' || c == '/' ? '\0' : c;
    const int value = kValues[static_cast<unsigned char>(c)];
    if (value < 0) return false;
    bits = bits << 6 | static_cast<std::uint32_t>(value);
    if (++digits < 4) continue;
    digits = 0;
    for (const int shift : {16, 8, 0}) out.push_back(static_cast<char>(bits >> shift & 0xff));
  }
  const auto pads = static_cast<std::size_t>(std::ranges::count(text.substr(at), '='));
  const bool only_pads = std::ranges::all_of(text.substr(at), [](char c) { return c == '=' || is_line_break(c); });
  if (digits == 1 || !only_pads || (padded ? pads != (4 - digits) % 4 : pads != 0)) return false;
  if (digits >= 2) out.push_back(static_cast<char>(bits >> (digits == 2 ? 4 : 10) & 0xff));
  if (digits == 3) out.push_back(static_cast<char>(bits >> 2 & 0xff));
  return true;
}

}  // namespace etcdpp::base
