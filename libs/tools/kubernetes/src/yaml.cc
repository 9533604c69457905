#include <etcdpp/kubernetes/yaml.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include <etcdpp/base/utf8.h>

#include "scalar_style.h"

namespace etcdpp::kubernetes {

namespace {

constexpr std::size_t kFoldedAfter = 80;
/// Longer names stand behind a question mark, and their values in the next line.
constexpr std::size_t kLongestSimpleName = 128;

/// As Go's strconv writes a float64 with the format 'g'.
std::string float_text(double number) {
  if (std::isnan(number)) return ".nan";
  if (std::isinf(number)) return number < 0 ? "-.inf" : ".inf";
  char buffer[400];
  const auto scientific = std::to_chars(buffer, buffer + sizeof buffer, number, std::chars_format::scientific);
  const std::string text(buffer, scientific.ptr);
  const int exponent = std::atoi(text.c_str() + text.find('e') + 1);
  if (exponent < -4 || exponent >= 6) return text;
  return {buffer, std::to_chars(buffer, buffer + sizeof buffer, number, std::chars_format::fixed).ptr};
}

class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  void document(const Node& node) {
    if (!open_node(node, 0, 0)) scalar(node, 0, false);
    if (column_ != 0) end_line();
  }

 private:
  /// Writes a list or a map that has members, beginning in the present line. Returns false for any other node.
  bool open_node(const Node& node, std::size_t list_indent, std::size_t map_indent) {
    if (const Node::Map* members = node.map(); members && !members->empty()) return map(*members, map_indent), true;
    if (const Node::List* items = node.list(); items && !items->empty()) return list(*items, list_indent), true;
    return false;
  }

  void map(const Node::Map& members, std::size_t indent) {
    for (const Member& member : members) {
      begin_line(indent);
      const bool simple = member.name.size() <= kLongestSimpleName && member.name.find('\n') == std::string::npos;
      if (!simple) {
        put("? ");
        text(member.name, indent, false);
        begin_line(indent);
        put(":");
        in_line(member.node, indent);
        continue;
      }
      text(member.name, indent, true);
      put(":");
      const bool open = (member.node.map() && !member.node.map()->empty()) || (member.node.list() && !member.node.list()->empty());
      if (open) {
        end_line();
        open_node(member.node, indent, indent + 2);
      } else {
        put(" ");
        scalar(member.node, indent, false);
      }
    }
  }

  void list(const Node::List& items, std::size_t indent) {
    for (const Node& item : items) {
      begin_line(indent);
      put("-");
      in_line(item, indent);
    }
  }

  /// Writes a node behind an indicator, in the same line.
  void in_line(const Node& node, std::size_t indent) {
    put(" ");
    if (!open_node(node, indent + 2, indent + 2)) scalar(node, indent, false);
  }

  void scalar(const Node& node, std::size_t indent, bool is_name) {
    if (const std::string* string = node.text()) return text(*string, indent, is_name);
    if (node.is_null()) return put("null");
    if (node.map()) return put("{}");
    if (node.list()) return put("[]");
    if (const bool* yes = std::get_if<bool>(&node.value)) return put(*yes ? "true" : "false");
    if (const double* number = std::get_if<double>(&node.value)) return put(float_text(*number));
    if (const std::int64_t* number = std::get_if<std::int64_t>(&node.value)) return put(std::to_string(*number));
    put(std::to_string(std::get<std::uint64_t>(node.value)));
  }

  void text(const std::string& raw, std::size_t indent, bool is_name) {
    const std::string valid = with_replacements(raw);
    const std::string_view string = valid.empty() ? std::string_view(raw) : valid;
    switch (choose_style(string, is_name)) {
      case ScalarStyle::kPlain: return folded(string, indent, is_name, '\0');
      case ScalarStyle::kSingleQuoted: return folded(string, indent, is_name, '\'');
      case ScalarStyle::kDoubleQuoted: return folded(string, indent, is_name, '"');
      case ScalarStyle::kLiteral: return literal(string, indent + 2);
    }
  }

  /// The text with U+FFFD in the place of bytes that are not UTF-8, or nothing if there are none.
  static std::string with_replacements(std::string_view raw) {
    std::string out;
    std::size_t good = 0;
    for (std::size_t at = 0; at < raw.size();) {
      const std::size_t length = base::utf8_sequence(raw.substr(at));
      if (length == 0) {
        out.append(raw.substr(good, at - good)).append("\xef\xbf\xbd");
        good = at + 1;
      }
      at += std::max<std::size_t>(length, 1);
    }
    return good == 0 ? std::string() : out.append(raw.substr(good));
  }

  /// A text that may continue in the next line where it has a space.
  void folded(std::string_view string, std::size_t indent, bool is_name, char quote) {
    if (quote != '\0') put({&quote, 1});
    bool behind_space = false;
    for (std::size_t at = 0; at < string.size();) {
      const std::size_t length = std::max<std::size_t>(1, base::utf8_sequence(string.substr(at)));
      const std::string_view character = string.substr(at, length);
      const bool space = character == " ";
      const bool space_follows = at + 1 < string.size() && string[at + 1] == ' ';
      const bool inside = at > 0 && at + 1 < string.size();
      if (space && !is_name && !behind_space && column_ > kFoldedAfter && inside && (quote == '"' || !space_follows)) {
        end_line();
        begin_line(indent + 2);
        if (space_follows) put("\\");
      } else if (quote == '"') {
        escaped(character);
      } else {
        put(character);
        if (quote == '\'' && character == "'") put("'");
      }
      behind_space = space;
      at += length;
    }
    if (quote != '\0') put({&quote, 1});
  }

  void escaped(std::string_view character) {
    constexpr std::string_view kCodes("\0\a\b\t\n\v\f\r\x1b\"\\", 11);
    constexpr std::string_view kLetters = "0abtnvfre\"\\";
    if (character.size() == 1 && kCodes.find(character.front()) != std::string_view::npos) {
      put("\\");
      return put(kLetters.substr(kCodes.find(character.front()), 1));
    }
    if (is_printable(character, character.size())) return put(character);
    std::uint32_t point = static_cast<unsigned char>(character.front());
    if (character.size() > 1) point &= 0x7fu >> character.size();
    for (const char c : character.substr(1)) point = point << 6 | (static_cast<unsigned char>(c) & 0x3f);
    if (point == 0x85) return put("\\N");
    if (point == 0x2028 || point == 0x2029) return put(point == 0x2028 ? "\\L" : "\\P");
    const int digits = point <= 0xff ? 2 : point <= 0xffff ? 4 : 8;
    put(digits == 2 ? "\\x" : digits == 4 ? "\\u" : "\\U");
    for (int shift = 4 * (digits - 1); shift >= 0; shift -= 4) put({&"0123456789ABCDEF"[point >> shift & 15], 1});
  }

  void literal(std::string_view string, std::size_t indent) {
    put("|");
    if (string.front() == ' ' || string.front() == '\n') put("2");
    if (!string.ends_with('\n')) put("-");
    else if (string == "\n" || string.ends_with("\n\n")) put("+");
    end_line();
    while (!string.empty()) {
      const std::size_t length = std::min(string.find('\n'), string.size());
      if (length > 0) begin_line(indent);
      put(string.substr(0, length));
      string.remove_prefix(length);
      if (string.empty()) break;
      end_line();
      string.remove_prefix(1);
    }
  }

  /// Goes to the column `indent`. That is in the present line if it ends with an indicator, as in `- name: web`.
  void begin_line(std::size_t indent) {
    if (column_ > indent) end_line();
    while (column_ < indent) put(" ");
  }
  void end_line() {
    out_ += '\n';
    column_ = 0;
  }
  void put(std::string_view piece) {
    out_ += piece;
    for (const char c : piece) column_ += (static_cast<unsigned char>(c) & 0xc0) != 0x80 ? 1 : 0;
  }

  std::string& out_;
  std::size_t column_ = 0;  ///< in characters
};

}  // namespace

std::string to_yaml(const Node& document) {
  std::string out;
  Writer(out).document(document);
  return out;
}

std::string YamlStream::next(const Node& document) {
  const char* separator = first_ ? "" : "---\n";
  first_ = false;
  return separator + to_yaml(document);
}

}  // namespace etcdpp::kubernetes
