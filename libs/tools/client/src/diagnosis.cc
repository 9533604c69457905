#include "diagnosis.h"

#include <etcdpp/client/tls.h>

namespace etcdpp::client {
namespace {

/// No certificate is valid for this name, so a complaint about one proves that the server has presented one.
bool speaks_tls(const Endpoint& endpoint, std::chrono::milliseconds patience) {
  TlsOptions probe;
  probe.server_name = "probe.invalid";
  const auto tls = load_tls(probe);
  return tls && net::diagnose_tls(url_of(endpoint, true), *tls, patience).value_or("").contains("x509: ");
}

}  // namespace

std::optional<std::string> tls_obstacle(const Endpoint& endpoint, const TlsOptions& options,
                                        std::chrono::milliseconds patience) {
  if (uses_tls(endpoint, options)) {
    const auto tls = load_tls(options);
    return tls ? net::diagnose_tls(url_of(endpoint, true), *tls, patience) : std::nullopt;
  }
  if (!speaks_tls(endpoint, patience)) return std::nullopt;
  const std::string& prefix = options.flag_prefix;
  return "the member speaks TLS, but this client does not; name it as " + url_of(endpoint, true) + ", with " + prefix +
         "cacert, and with " + prefix + "cert and " + prefix + "key if it demands a certificate";
}

}  // namespace etcdpp::client
