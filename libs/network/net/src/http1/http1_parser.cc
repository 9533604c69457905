#include "http1_parser.h"

#include <algorithm>

#include "basics/ascii.h"
#include "basics/percent.h"

namespace etcdpp::net {

Http1Parser::Outcome Http1Parser::refuse(unsigned status, std::string_view reason) {
  refusal_status_ = status;
  refusal_reason_ = reason;
  return Outcome::kRefused;
}

Http1Parser::Outcome Http1Parser::parse(std::string_view bytes, std::size_t& used) {
  used = 0;
  begun_ = begun_ || !bytes.empty();
  if (in_body_) return parse_body(bytes, used);
  const std::optional<std::size_t> size = head_end_.find(bytes);
  if (size.value_or(bytes.size()) > max_header_) return refuse(431);
  // What is not HTTP may have no empty line, so the first line is judged at once.
  if (request_.method.empty() && (head_end_.has_crlf() || head_end_.has_bare_line_feed())) {
    std::string_view head = bytes;
    if (!parse_request_line(take_head_line(head))) return Outcome::kRefused;
  }
  if (!size) return Outcome::kMore;
  used = *size;
  return parse_fields(bytes.substr(0, *size));
}

Http1Parser::Outcome Http1Parser::parse_fields(std::string_view head) {
  take_head_line(head);
  for (std::string_view line; !(line = take_head_line(head)).empty();) {
    if (!add_field(line, request_.headers)) return refuse(400);
  }
  return judge_fields();
}

bool Http1Parser::parse_request_line(std::string_view line) {
  const std::size_t method_end = std::min(line.find(' '), line.size());
  const std::size_t target_end = line.rfind(' ');
  const std::string_view method = line.substr(0, method_end);
  if (!is_token(method) || target_end == std::string_view::npos || target_end <= method_end + 1) return refuse(400), false;
  const std::string_view target = line.substr(method_end + 1, target_end - method_end - 1);
  if (std::ranges::any_of(target, [](char c) { return static_cast<unsigned char>(c) <= 0x20 || c == 0x7f; })) return refuse(400), false;
  const std::string_view version = line.substr(target_end + 1);
  if (version.size() != 8 || !version.starts_with("HTTP/") || !ascii_digit(version[5]) || version[6] != '.' || !ascii_digit(version[7])) return refuse(400), false;
  if (version[5] != '1') return refuse(505), false;
  http_1_0_ = version.back() == '0';
  request_.method = method;
  request_.target = target;
  return true;
}

Http1Parser::Outcome Http1Parser::judge_fields() {
  std::size_t hosts = 0;
  std::string_view host;
  for (const auto& [name, value] : request_.headers) {
    if (equal_ignoring_case(name, "host")) {
      ++hosts;
      host = value;
    }
  }
  const Http1Framing framing(request_.headers);
  expects_continue_ = !http_1_0_ && request_.lists("expect", "100-continue");
  keep_alive_ = framing.keep_alive(http_1_0_) && !head_end_.has_bare_line_feed();
  // A proxy that ends lines only at CR LF has not seen all fields of such a head. So nothing after the head is read.
  const bool continues = framing.encodings > 0 || (framing.lengths > 0 && framing.length != "0") || !request_.header("upgrade").empty();
  if (head_end_.has_crlf() && head_end_.has_bare_line_feed() && continues) return refuse(400);
  if (hosts == 0 && !http_1_0_) return refuse(400, ": missing required Host header");
  if (hosts > 1) return refuse(400);
  if (!is_host(host)) return refuse(400, ": malformed Host header");
  if (framing.encodings > 0) {
    if (!framing.chunked()) return refuse(501);
    if (framing.lengths > 0 || http_1_0_) return refuse(400);
    chunked_ = true;
    body_size_ = max_body_;
    body_.expect_chunks(max_body_);
  } else {
    if (framing.lengths > 0 && !framing.parse_length(body_size_)) return refuse(400);
    if (body_size_ == 0) return Outcome::kRequest;
    body_.expect_length(body_size_);
  }
  in_body_ = true;
  return Outcome::kBody;
}

void Http1Parser::hand_out_body() {
  handed_out_ = true;
  if (chunked_) body_.expect_chunks(Http1Body::kUnlimited);
}

Http1Parser::Outcome Http1Parser::parse_body(std::string_view bytes, std::size_t& used) {
  std::string_view rest = bytes;
  for (;;) {
    const Http1Body::Step step = body_.next(rest);
    used = bytes.size() - rest.size();
    switch (step) {
      case Http1Body::Step::kMore: return Outcome::kMore;
      case Http1Body::Step::kEnd: return Outcome::kRequest;
      case Http1Body::Step::kMalformed: return refuse(400);
      case Http1Body::Step::kTooLarge: return refuse(413);
      case Http1Body::Step::kPiece:
        if (handed_out_) return Outcome::kPiece;
        request_.body.append(body_.piece());
    }
  }
}

std::string_view without_origin(std::string_view target) {
  const std::size_t scheme = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (scheme == std::string_view::npos) return target;
  if (!equal_ignoring_case(target.substr(0, scheme), "http") && !equal_ignoring_case(target.substr(0, scheme), "https")) return target;
  return target.substr(std::min(target.find_first_of("/?", scheme + 3), target.size()));
}

bool split_target(HttpRequest& request) {
  const std::string_view target = without_origin(request.target);
  if (target.contains('\t')) return false;
  const bool had_origin = target.size() < request.target.size();
  if (!had_origin && !target.starts_with('/') && !(target == "*" && request.method == "OPTIONS")) return false;
  const std::size_t question = std::min(target.find('?'), target.size());
  request.query = question < target.size() ? target.substr(question + 1) : std::string_view();
  if (!percent_decode(target.substr(0, question), false, request.path)) return false;
  if (request.path.empty()) request.path = "/";
  return true;
}

std::string_view http_reason(unsigned status) {
  switch (status) {
    case 100: return "Continue";
    case 101: return "Switching Protocols";
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 301: return "Moved Permanently";
    case 302: return "Found";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 412: return "Precondition Failed";
    case 413: return "Request Entity Too Large";
    case 415: return "Unsupported Media Type";
    case 421: return "Misdirected Request";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 502: return "Bad Gateway";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    default: return "Unknown";
  }
}

}  // namespace etcdpp::net
