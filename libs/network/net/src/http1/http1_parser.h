#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <etcdpp/net/http1.h>

#include "http1_body.h"
#include "http1_head.h"

namespace etcdpp::net {

/// Parses one HTTP/1.x request from the bytes of a connection (RFC 9112).
///
/// Attackers use requests that two parsers read differently to get past proxies. So these are refused: a folded line, a
/// blank before the colon, a second Host, two different lengths, a length together with chunks, and a body after a head
/// with both kinds of line ends. Scripts and proxies do send bare line feeds, extensions of chunks and trailers. Such a
/// request is accepted, but it is the last of its connection, so no other can hide behind it.
///
/// Pure: it uses no socket and no clock. Each request needs a new parser.
class Http1Parser {
 public:
  enum class Outcome {
    kMore,      // the request is not complete yet
    kBody,      // returned once: the header is complete, and a body follows. Refuse it if body_size() is above the limit
    kPiece,     // only after hand_out_body(): piece() has the next bytes of the body
    kRequest,   // the request is complete; get it with take()
    kRefused,   // answer with refusal_status(), and close the connection
  };

  Http1Parser(std::size_t max_header, std::size_t max_body) : max_header_(max_header), max_body_(max_body) {}

  /// Parses `bytes` from the beginning, and sets `used` to the number of bytes that it took. Call it again with the
  /// rest and the bytes that follow.
  Outcome parse(std::string_view bytes, std::size_t& used);

  /// Whether a part of the request has arrived.
  bool begun() const { return begun_; }
  bool in_body() const { return in_body_; }
  /// The largest possible size of the body: the Content-Length, or the limit if the body comes in chunks.
  std::uint64_t body_size() const { return body_size_; }
  /// Call this after kBody to get the body in pieces instead of collecting it. It may then be of any size.
  void hand_out_body();
  std::string_view piece() const { return body_.piece(); }
  /// Whether the client waits for "100 Continue" before it sends the body.
  bool expects_continue() const { return in_body() && expects_continue_; }
  /// The number of bytes of the body that have arrived.
  std::size_t received() const { return request_.body.size(); }
  unsigned refusal_status() const { return refusal_status_; }
  /// The text after the status in the refusal. It may be empty.
  std::string_view refusal_reason() const { return refusal_reason_; }
  bool keep_alive() const { return keep_alive_ && !body_.has_extras(); }
  bool http_1_0() const { return http_1_0_; }
  /// Returns the request without its body, as soon as the header is complete.
  HttpRequest& request() { return request_; }
  HttpRequest take() { return std::move(request_); }

 private:
  Outcome refuse(unsigned status, std::string_view reason = {});
  Outcome parse_fields(std::string_view head);
  bool parse_request_line(std::string_view line);
  /// Checks all fields together: what they say about the body and the connection.
  Outcome judge_fields();
  Outcome parse_body(std::string_view bytes, std::size_t& used);

  const std::size_t max_header_;
  const std::size_t max_body_;
  HttpRequest request_;
  Http1HeadEnd head_end_;
  Http1Body body_;
  std::uint64_t body_size_ = 0;
  bool begun_ = false;
  bool in_body_ = false;
  bool chunked_ = false;
  bool handed_out_ = false;
  bool expects_continue_ = false;
  bool keep_alive_ = true;
  bool http_1_0_ = false;
  unsigned refusal_status_ = 400;
  std::string_view refusal_reason_;
};

/// The target without "http://host" or "https://host" in front.
std::string_view without_origin(std::string_view target);

/// Sets the path and the query from the target: "/health?x=1", which may also have a scheme and a host in front, as in
/// requests to a proxy. Returns false if the target has neither form.
bool split_target(HttpRequest& request);

/// The text for a status, such as "Not Found" for 404.
std::string_view http_reason(unsigned status);

}  // namespace etcdpp::net
