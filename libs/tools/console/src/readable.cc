#include "readable.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>

#include <etcdpp/base/utf8.h>

namespace etcdpp::console {

namespace {

constexpr std::size_t kHeadOfLongName = 120;
/// No readable_line() has a single backslash before this character.
constexpr std::string_view kCut = "\\…";

/// Controls, spaces without width, and the marks for the direction of writing.
bool is_invisible(base::BytesView character) {
  const auto within = [&](base::BytesView first, base::BytesView last) {
    return character >= first && character <= last;
  };
  return character < " " || within("\x7f", "\xc2\x9f") || within("\xe2\x80\x8b", "\xe2\x80\x8f") ||
         within("\xe2\x80\xa8", "\xe2\x80\xae") || within("\xe2\x81\xa0", "\xe2\x81\xa9") ||
         character == "\xef\xbb\xbf";
}

struct Escaped {
  std::string text;
  bool has_escapes = false;
};

Escaped escape(base::BytesView bytes, std::string_view kept_controls) {
  Escaped out;
  out.text.reserve(bytes.size());
  while (!bytes.empty()) {
    const char first = bytes.front();
    const bool plain = (first >= ' ' && first <= '~') || kept_controls.contains(first);
    const std::size_t length = plain ? 1 : base::utf8_sequence(bytes);
    if (plain || (length > 0 && !is_invisible(bytes.substr(0, length)))) {
      if (first == '\\') out.text += first;
      out.text += bytes.substr(0, length);
      bytes.remove_prefix(length);
    } else {
      out.text += "\\x" + base::hex(bytes.substr(0, 1));
      out.has_escapes = true;
      bytes.remove_prefix(1);
    }
  }
  return out;
}

}  // namespace

std::string readable_line(base::BytesView bytes) {
  return escape(bytes, "").text;
}

std::string readable_text(base::BytesView bytes) {
  const Escaped escaped = escape(bytes, "\n\t");
  return escaped.has_escapes ? escaped.text : std::string(bytes);
}

base::Bytes bytes_of(std::string_view line) {
  base::Bytes bytes;
  while (!line.empty()) {
    std::uint8_t byte = 0;
    if (line.starts_with("\\x") && line.size() >= 4 &&
        std::from_chars(line.data() + 2, line.data() + 4, byte, 16).ptr == line.data() + 4) {
      bytes += static_cast<char>(byte);
      line.remove_prefix(4);
    } else {
      bytes += line.front();
      line.remove_prefix(line.starts_with("\\\\") ? 2 : 1);
    }
  }
  return bytes;
}

std::string name_of(base::BytesView key) {
  if (key.size() <= kLongestName) return readable_line(key);
  const std::uint64_t hash = std::hash<base::BytesView>()(key);
  return readable_line(key.substr(0, kHeadOfLongName)) + std::string(kCut) + base::hex(hash);
}

std::optional<inspect::database::KeyCatalog::Key> key_named(const inspect::database::KeyCatalog& catalog,
                                                            std::string_view name) {
  const base::Bytes bytes = bytes_of(name);
  if (const auto [first, end] = catalog.with_prefix(bytes); first != end && catalog.key(first).name == bytes)
    return catalog.key(first);
  if (!name.contains(kCut)) return std::nullopt;
  const auto [first, end] = catalog.with_prefix(base::BytesView(bytes).substr(0, kHeadOfLongName));
  for (std::size_t position = first; position < end; ++position) {
    const auto key = catalog.key(position);
    if (key.name.size() > kLongestName && name_of(key.name) == name) return key;
  }
  return std::nullopt;
}

}  // namespace etcdpp::console
