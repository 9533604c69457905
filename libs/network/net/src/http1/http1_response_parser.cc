#include "http1_response_parser.h"

#include <algorithm>

#include "basics/ascii.h"

namespace etcdpp::net {

Http1ResponseParser::Outcome Http1ResponseParser::refuse(std::string_view why) {
  why_ = why;
  return Outcome::kMalformed;
}

Http1ResponseParser::Outcome Http1ResponseParser::parse(std::string_view bytes, std::size_t& used) {
  used = 0;
  while (!in_body_) {
    const std::string_view rest = bytes.substr(used);
    const std::optional<std::size_t> size = head_end_.find(rest);
    if (head_end_.has_bare_line_feed()) return refuse("a line of the response does not end in CR LF");
    if (size.value_or(rest.size()) > kMostHead) return refuse("the head of the response is too large");
    if (!size) return Outcome::kMore;
    used += *size;
    const Outcome outcome = parse_head(rest.substr(0, *size));
    if (outcome != Outcome::kMore) return outcome;
  }
  std::string_view rest = bytes.substr(used);
  const Http1Body::Step step = body_.next(rest);
  used = bytes.size() - rest.size();
  switch (step) {
    case Http1Body::Step::kMore: return Outcome::kMore;
    case Http1Body::Step::kPiece: return Outcome::kPiece;
    case Http1Body::Step::kEnd: return Outcome::kEnd;
    case Http1Body::Step::kMalformed:
    case Http1Body::Step::kTooLarge: break;
  }
  return refuse("a chunk of the response is malformed");
}

Http1ResponseParser::Outcome Http1ResponseParser::finish() {
  if (in_body_ && body_.ends_with_connection()) return Outcome::kEnd;
  return refuse("the server closed the connection before the end of the response");
}

Http1ResponseParser::Outcome Http1ResponseParser::parse_head(std::string_view head) {
  headers_.clear();
  if (!parse_status_line(take_head_line(head))) return refuse("the answer is not a response of HTTP/1.x");
  for (std::string_view line; !(line = take_head_line(head)).empty();) {
    if (!add_field(line, headers_)) return refuse("a header of the response is malformed");
  }
  if (status_ == 101) return refuse("the server wants another protocol");
  if (status_ / 100 != 1) return judge_fields();
  if (++interim_ > kMostInterim) return refuse("there are too many interim responses");
  head_end_ = Http1HeadEnd();
  return Outcome::kMore;
}

bool Http1ResponseParser::parse_status_line(std::string_view line) {
  static constexpr std::string_view kForm = "HTTP/1.x 200";
  if (line.size() < kForm.size() || !line.starts_with("HTTP/1.") || !ascii_digit(line[7]) || line[8] != ' ') return false;
  const std::string_view digits = line.substr(9, 3), reason = line.substr(kForm.size());
  if (!std::ranges::all_of(digits, ascii_digit) || digits[0] == '0' || !is_field_value(reason) || (!reason.empty() && reason[0] != ' ')) return false;
  http_1_0_ = line[7] == '0';
  status_ = 0;
  for (const char digit : digits) status_ = status_ * 10 + static_cast<unsigned>(digit - '0');
  return true;
}

Http1ResponseParser::Outcome Http1ResponseParser::judge_fields() {
  const Http1Framing framing(headers_);
  std::uint64_t length = 0;
  if (framing.lengths > 0 && !framing.parse_length(length)) return refuse("the Content-Length of the response is malformed");
  if (framing.encodings > 0 && (!framing.chunked() || framing.lengths > 0 || http_1_0_)) return refuse("the Transfer-Encoding of the response is not supported");
  keep_alive_ = framing.keep_alive(http_1_0_);
  in_body_ = true;
  if (to_head_ || status_ == 204 || status_ == 304) return Outcome::kHead;
  if (framing.chunked()) {
    body_.expect_chunks(Http1Body::kUnlimited);
  } else if (framing.lengths > 0) {
    body_.expect_length(length);
  } else {
    body_.expect_rest();
    keep_alive_ = false;
  }
  return Outcome::kHead;
}

}  // namespace etcdpp::net
