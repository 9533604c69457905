#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/net/certificates.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::net {

/// A reason for which the other side would refuse a certificate of this side.
enum class CertificateFlaw {
  kExpired,
  kNotYetValid,
  kNoServerAuth,
  kNoClientAuth,
  kWrongName,
  kUnknownAuthority,
  kNotAllowed,
};

/// A word for labels, such as "not_yet_valid".
std::string_view name_of_flaw(CertificateFlaw flaw);

/// What the other side expects.
struct Expectations {
  CertificateRole role = CertificateRole::kServer;
  /// The certificate must name one of these, unless there are none.
  std::vector<std::string> hosts{};
  /// The other side has the same trusted CAs, allowed names and revocation list as this one.
  bool same_settings = false;
};

/// Judges the certificate that the next handshake would present. Open connections outlast a bad renewal, so nothing
/// else shows it before the next restart. Threads: any that may wait for the disk.
std::set<CertificateFlaw> flaws_of_own_certificate(Tls& tls, const Expectations& expected);

}  // namespace etcdpp::net
