#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <etcdpp/base/bytes.h>

namespace etcdpp::inspect::log {

/// These functions append numbers and bytes to a text without allocation or locale, because a dump prints millions of
/// them.

void append_number(std::string& out, std::uint64_t value);
void append_number(std::string& out, std::int64_t value);
/// Aligns to the right.
void append_padded(std::string& out, std::uint64_t value, std::size_t width);
/// Aligns to the left.
void append_padded(std::string& out, std::string_view text, std::size_t width);
void append_hex(std::string& out, std::uint64_t value);
void append_hex(std::string& out, std::uint64_t value, std::size_t digits);
/// Writes bytes as base::printable does. In JSON, the backslashes of that form are escaped again. Quotes are escaped in
/// both.
void append_printable(std::string& out, base::BytesView bytes, bool json);

/// Turns the lines from `begin` on into comments of YAML.
void comment_out(std::string& out, std::size_t begin);

/// Writes names and values, either as a line of text (`name=value name={…} name=[…]`) or as JSON. Items of a list have
/// no names.
///
///     TreeWriter tree(out, json);
///     tree.open_object("");
///     tree.number("index", 7);
///     tree.close_object();
class TreeWriter {
 public:
  /// Text shortens bytes above `limit` and adds their size. JSON never does.
  TreeWriter(std::string& out, bool json, std::size_t limit = std::string::npos) : out_(out), json_(json), limit_(limit), start_(out.size()) {}

  /// In text, the outermost object has no braces.
  void open_object(std::string_view name);
  void close_object();
  void open_list(std::string_view name);
  void close_list();

  void bytes(std::string_view name, base::BytesView value);
  /// Writes a fixed word, which has no quotes in text.
  void word(std::string_view name, std::string_view value);
  void id(std::string_view name, std::uint64_t value);
  void number(std::string_view name, std::uint64_t value);
  void number(std::string_view name, std::int64_t value);
  void boolean(std::string_view name, bool value) { literal(name, value ? "true" : "false"); }

 private:
  void begin(std::string_view name);
  void literal(std::string_view name, std::string_view value);

  std::string& out_;
  const bool json_;
  const std::size_t limit_;
  std::size_t start_;
  int depth_ = 0;
};

}  // namespace etcdpp::inspect::log
