#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <etcdpp/net/http1.h>

namespace etcdpp::net {

// The head of an HTTP/1.1 message (RFC 9112), as requests and responses share it. Two parsers may read a folded
// line or a blank before the colon differently, so both are malformed.

/// Looks for the empty line at the end of a head, which may arrive in parts.
class Http1HeadEnd {
 public:
  /// Returns the size of the head if it is complete. `bytes` begin with it, and may have grown since the last call.
  std::optional<std::size_t> find(std::string_view bytes);
  /// Whether a line so far has ended in CR LF, and whether one has ended in LF alone.
  bool has_crlf() const { return has_crlf_; }
  bool has_bare_line_feed() const { return has_bare_line_feed_; }

 private:
  std::size_t scanned_ = 0;     // the part that has been searched
  std::size_t line_begin_ = 0;  // the beginning of the line that contains scanned_
  bool has_crlf_ = false;
  bool has_bare_line_feed_ = false;
};

/// Removes the first line from a complete head, and returns it without its end.
std::string_view take_head_line(std::string_view& head);

/// The characters of methods and field names (RFC 9110, 5.6.2).
bool is_token(std::string_view text);
bool is_field_value(std::string_view text);
/// A host (RFC 3986, 3.2.2), with an optional port.
bool is_host(std::string_view text);

/// Adds a line such as "Host: x". Returns false if it is malformed.
bool add_field(std::string_view line, HttpHeaders& headers);

/// What the fields say about the body and the connection. It refers to `headers`.
struct Http1Framing {
  explicit Http1Framing(const HttpHeaders& headers);

  /// The value of Content-Length, or the largest number if it is larger. Returns false if it is not a number,
  /// or if the field is repeated with another text.
  bool parse_length(std::uint64_t& out) const;
  bool chunked() const;
  /// Whether the connection can be used again.
  bool keep_alive(bool http_1_0) const { return !close && (!http_1_0 || stay); }

  std::size_t lengths = 0, encodings = 0;  // how often the field is there
  std::string_view length, encoding;
  bool lengths_differ = false;
  bool close = false, stay = false;
};

}  // namespace etcdpp::net
