#pragma once

#include <cstddef>
#include <string_view>

#include <etcdpp/net/http1.h>

#include "http1_body.h"
#include "http1_head.h"

namespace etcdpp::net {

/// Parses one HTTP/1.x response from the bytes of a connection (RFC 9112). The body is handed out in pieces, so it may be
/// endless. Like the parser of requests, it refuses what two parsers may read differently. Interim responses, such as
/// "100 Continue", are skipped.
///
/// Pure: it uses no socket and no clock. Each response needs a new parser. Limits: kMostHead bytes of a head, and kMostInterim
/// interim responses.
class Http1ResponseParser {
 public:
  enum class Outcome {
    kMore,       // the response is not complete yet
    kHead,       // returned once: status() and headers() are there
    kPiece,      // piece() has the next bytes of the body
    kEnd,        // the response is complete
    kMalformed,  // why() tells what is wrong
  };
  static constexpr std::size_t kMostHead = 64 * 1024;
  static constexpr unsigned kMostInterim = 16;

  /// A response to HEAD has no body, whatever its head says.
  explicit Http1ResponseParser(bool to_head) : to_head_(to_head) {}

  /// Parses `bytes` from the beginning, and sets `used` to the number of bytes that it took. Call it again with the rest and the
  /// bytes that follow.
  Outcome parse(std::string_view bytes, std::size_t& used);
  /// The server sends no more. Returns kEnd or kMalformed.
  Outcome finish();

  unsigned status() const { return status_; }
  const HttpHeaders& headers() const { return headers_; }
  std::string_view piece() const { return body_.piece(); }
  std::string_view why() const { return why_; }
  /// Whether the connection can be used again after the end.
  bool keep_alive() const { return keep_alive_; }

 private:
  Outcome refuse(std::string_view why);
  Outcome parse_head(std::string_view head);
  bool parse_status_line(std::string_view line);
  /// Finds out where the body ends.
  Outcome judge_fields();

  const bool to_head_;
  Http1HeadEnd head_end_;
  Http1Body body_;
  HttpHeaders headers_;
  unsigned status_ = 0;
  unsigned interim_ = 0;
  bool http_1_0_ = false;
  bool in_body_ = false;
  bool keep_alive_ = false;
  std::string_view why_;
};

}  // namespace etcdpp::net
