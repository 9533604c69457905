#include "status_json.h"

#include <algorithm>

#include "json_text.h"

namespace etcdpp::gateway {
namespace {

std::string status_json(const net::Status& status, Html html) {
  std::string json = "{\"code\":" + std::to_string(static_cast<unsigned>(status.code));
  if (!status.message.empty()) {
    json.append(",\"message\":");
    append_json_string(status.message, html, json);
  }
  return json + "}";
}

}  // namespace

unsigned http_status(net::StatusCode code) {
  using enum net::StatusCode;
  switch (code) {
    case kOk: return 200;
    case kCancelled: return 499;
    case kInvalidArgument:
    case kFailedPrecondition:
    case kOutOfRange: return 400;
    case kDeadlineExceeded: return 504;
    case kNotFound: return 404;
    case kAlreadyExists:
    case kAborted: return 409;
    case kPermissionDenied: return 403;
    case kUnauthenticated: return 401;
    case kResourceExhausted: return 429;
    case kUnimplemented: return 501;
    case kUnavailable: return 503;
    case kUnknown:
    case kInternal:
    case kDataLoss: return 500;
  }
  return 500;
}

net::HttpResponse error_response(const net::Status& status) {
  net::HttpResponse response = net::HttpResponse::json(http_status(status.code), status_json(status, Html::kPlain));
  if (status.code == net::StatusCode::kUnauthenticated) {
    std::string reason = status.message;
    std::ranges::replace_if(reason, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, ' ');
    response.headers.emplace_back("WWW-Authenticate", std::move(reason));
  }
  return response;
}

std::string error_line(const net::Status& status) { return "{\"error\":" + status_json(status, Html::kEscaped) + "}\n"; }

}  // namespace etcdpp::gateway
