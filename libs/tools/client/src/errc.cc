#include <etcdpp/client/errc.h>

#include <etcdpp/base/error_category.h>
#include <etcdpp/net/status.h>

namespace etcdpp::client {
namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kNoEndpoints:
      return "etcdclient: no available endpoints";
    case Errc::kBadEndpoint:
      return "bad endpoint";
    case Errc::kTlsFile:
      return "cannot use TLS file";
    case Errc::kHandshake:
      return "TLS handshake failed";
    case Errc::kClosed:
      return "stream closed";
    case Errc::kLeaseExpired:
      return "etcdserver: requested lease not found";
  }
  return "unknown client error " + std::to_string(static_cast<int>(code));
}

std::string status_message(int code) {
  if (code >= 0 && code < static_cast<int>(net::kStatusCodes)) return std::string(net::status_code_name(static_cast<net::StatusCode>(code)));
  return "Code(" + std::to_string(code) + ")";
}

const std::error_category& status_category() {
  static const base::ErrorCategory category("grpc", status_message);
  return category;
}

}  // namespace

std::error_code make_error_code(Errc e) {
  static const base::ErrorCategory category("client", message_of);
  return {static_cast<int>(e), category};
}

std::error_code make_error_code(StatusCode e) {
  return {static_cast<int>(e), status_category()};
}

bool is_status(const base::Error& error) {
  return error.code.category() == status_category();
}

std::string description(const base::Error& error) {
  return is_status(error) ? error.context : error.message();
}

std::string status_text(const base::Error& error) {
  if (!is_status(error)) return error.message();
  return "rpc error: code = " + error.code.message() + " desc = " + error.context;
}

}  // namespace etcdpp::client
