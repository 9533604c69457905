#include "http1_head.h"

#include <algorithm>
#include <charconv>
#include <limits>

#include "basics/ascii.h"

namespace etcdpp::net {
namespace {

/// Whether a comma-separated list contains `token`.
bool lists(std::string_view list, std::string_view token) {
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (equal_ignoring_case(trimmed(list.substr(0, comma)), token)) return true;
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return false;
}

}  // namespace

bool is_token(std::string_view text) {
  static constexpr std::string_view kPunctuation = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::ranges::all_of(text, [](char c) { return ascii_alnum(c) || kPunctuation.contains(c); });
}

bool is_field_value(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c == '\t' || (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f); });
}

bool is_host(std::string_view text) {
  static constexpr std::string_view kPunctuation = "!$%&'()*+,-.:;=[]_~";
  return std::ranges::all_of(text, [](char c) { return ascii_alnum(c) || kPunctuation.contains(c); });
}

std::optional<std::size_t> Http1HeadEnd::find(std::string_view bytes) {
  for (std::size_t end; (end = bytes.find('\n', scanned_)) != std::string_view::npos; line_begin_ = scanned_) {
    scanned_ = end + 1;
    const bool crlf = end > line_begin_ && bytes[end - 1] == '\r';
    (crlf ? has_crlf_ : has_bare_line_feed_) = true;
    if (end == line_begin_ + (crlf ? 1 : 0)) return scanned_;
  }
  scanned_ = bytes.size();
  return std::nullopt;
}

std::string_view take_head_line(std::string_view& head) {
  std::string_view line = head.substr(0, head.find('\n'));
  head.remove_prefix(line.size() + 1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

bool add_field(std::string_view line, HttpHeaders& headers) {
  // A line that begins with a blank continues the previous line. This is obsolete, and refused here because the line
  // has no valid name.
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || !is_token(line.substr(0, colon))) return false;
  const std::string_view value = trimmed(line.substr(colon + 1));
  if (!is_field_value(value)) return false;
  headers.emplace_back(line.substr(0, colon), value);
  return true;
}

Http1Framing::Http1Framing(const HttpHeaders& headers) {
  for (const auto& [name, value] : headers) {
    if (equal_ignoring_case(name, "content-length")) {
      if (++lengths > 1 && value != length) lengths_differ = true;
      length = value;
    } else if (equal_ignoring_case(name, "transfer-encoding")) {
      ++encodings;
      encoding = value;
    } else if (equal_ignoring_case(name, "connection")) {
      close = close || lists(value, "close");
      stay = stay || lists(value, "keep-alive");
    }
  }
}

bool Http1Framing::parse_length(std::uint64_t& out) const {
  if (lengths_differ || length.empty() || !std::ranges::all_of(length, ascii_digit)) return false;
  const auto parsed = std::from_chars(length.data(), length.data() + length.size(), out);
  if (parsed.ec != std::errc()) out = std::numeric_limits<std::uint64_t>::max();
  return true;
}

bool Http1Framing::chunked() const { return encodings == 1 && equal_ignoring_case(encoding, "chunked"); }

}  // namespace etcdpp::net
