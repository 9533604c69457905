#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/clock.h>
#include <etcdpp/base/result.h>
#include <etcdpp/net/shared_piece.h>

#include "addresses.h"
#include "proxy.h"
#include "signature.h"

namespace etcdpp::objects {

struct Response {
  unsigned status = 0;
  Headers headers{};
  std::string body{};

  bool succeeded() const { return status / 100 == 2; }
  /// The value, or "".
  std::string header(const std::string& name) const;
};

/// Gets the body of a successful response in pieces. An error ends the request, and is its result.
using Receiver = std::function<base::Result<>(const Response& head, base::BytesView piece)>;

struct HttpCall {
  Endpoint server;
  std::string method;
  std::string target;
  Headers headers;
  net::SharedPiece body;
  /// If there is no receiver, Response::body collects the body, up to 8 MiB.
  Receiver receiver;
  std::function<bool()> cancelled;
  /// The proxy is used only for https.
  std::optional<Proxy> proxy{};
  /// If set, it replaces the usual limits for connecting and for the server's silence.
  std::optional<base::Duration> timeout{};
};

/// Makes one request at a time in the caller's thread, and keeps the connection for the next one. A server may be
/// silent for 30 s. Errors: kUnavailable; kBadSettings if its certificate is not trusted; kCancelled.
class Http {
 public:
  virtual ~Http() = default;
  virtual base::Result<Response> send(const HttpCall& call) = 0;
};

/// `ca_bundle` is as in Settings.
std::unique_ptr<Http> make_http(const std::string& ca_bundle);

/// How often a waiting call checks for cancellation.
inline constexpr base::Duration kCancelCheck = std::chrono::milliseconds(50);

}  // namespace etcdpp::objects
