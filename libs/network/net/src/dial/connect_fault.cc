#include <etcdpp/net/connect_fault.h>

namespace etcdpp::net {

std::string_view name_of_fault(ConnectFault fault) {
  switch (fault) {
    case ConnectFault::kOther:
      return "other";
    case ConnectFault::kNameNotFound:
      return "name_not_found";
    case ConnectFault::kNoRoute:
      return "no_route";
    case ConnectFault::kTimeout:
      return "timeout";
    case ConnectFault::kRefused:
      return "refused";
    case ConnectFault::kSilent:
      return "silent";
    case ConnectFault::kClosed:
      return "closed";
    case ConnectFault::kNotHttp:
      return "not_http";
    case ConnectFault::kNoTls:
      return "no_tls";
    case ConnectFault::kCertificateExpired:
      return "certificate_expired";
    case ConnectFault::kCertificateUnknownAuthority:
      return "certificate_unknown_authority";
    case ConnectFault::kCertificateWrongName:
      return "certificate_wrong_name";
    case ConnectFault::kCertificateWrongUsage:
      return "certificate_wrong_usage";
    case ConnectFault::kCertificateNotAllowed:
      return "certificate_not_allowed";
    case ConnectFault::kOwnCertificateRefused:
      return "own_certificate_refused";
    case ConnectFault::kTls:
      return "tls";
  }
  return "other";
}

}  // namespace etcdpp::net
