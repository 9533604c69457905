#include <etcdpp/net/errc.h>

#include <string>

#include <etcdpp/base/error_category.h>

namespace etcdpp::net {
namespace {

std::string message_of(Errc code) {
  switch (code) {
    case Errc::kBadUrl: return "listen URL must be http://ip:port, https://ip:port or unix://path";
    case Errc::kTlsNotConfigured: return "an https or unixs URL needs a certificate";
    case Errc::kTooFewFiles: return "the limit of open files (ulimit -n) leaves none for clients; raise it above 150";
    case Errc::kBadCertificate: return "unusable certificate";
    case Errc::kBadTlsFile: return "unusable TLS file";
    case Errc::kBadTlsSettings: return "invalid TLS settings";
  }
  return "unknown error of net";
}

}  // namespace

const std::error_category& net_category() {
  static const base::ErrorCategory category("net", message_of);
  return category;
}

}  // namespace etcdpp::net
