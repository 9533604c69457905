#pragma once

#include <string>

#include <etcdpp/net/http1.h>
#include <etcdpp/net/status.h>

namespace etcdpp::gateway {

/// The HTTP status for the status of a call.
unsigned http_status(net::StatusCode code);

/// The answer to a call that has failed: {"code":5,"message":"…"}.
net::HttpResponse error_response(const net::Status& status);

/// The last line of a stream that has failed: {"error":{"code":…,"message":"…"}}.
std::string error_line(const net::Status& status);

}  // namespace etcdpp::gateway
