#include "dial_failure.h"

namespace etcdpp::client {

std::string dial_failure_cause(std::string_view grpc_message) {
  if (grpc_message.contains("timed out before receiving SETTINGS")) {
    return "the server accepted the connection but did not respond";
  }
  if (grpc_message.contains("Timeout occurred") || grpc_message.contains("FD Shutdown")) return "connection timed out";
  if (grpc_message.contains("http1.x server")) return "the server speaks HTTP/1, not gRPC";

  const auto separator = grpc_message.rfind(": ");
  std::string cause(separator == std::string_view::npos ? grpc_message : grpc_message.substr(separator + 2));
  const auto is_upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  if (cause.size() > 1 && is_upper(cause[0]) && !is_upper(cause[1])) cause[0] = static_cast<char>(cause[0] - 'A' + 'a');
  return cause;
}

}  // namespace etcdpp::client
