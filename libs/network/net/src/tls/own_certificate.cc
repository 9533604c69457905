#include <etcdpp/net/own_certificate.h>

#include <algorithm>

#include "certificates/certificate.h"
#include "tls_state.h"

namespace etcdpp::net {
namespace {

std::optional<CertificateFlaw> flaw_by_settings(const Credentials& credentials, const Certificates& chain,
                                                CertificateRole role) {
  // A revocation list that cannot be read refuses everybody, whatever the certificate.
  if (!credentials.trusted || (credentials.settings->revoked.given() && !credentials.revoked)) return std::nullopt;
  const auto problem = credentials.judge(chain, role, {});
  if (!problem) return std::nullopt;
  if (problem->fault == CertificateFault::kUnknownAuthority) return CertificateFlaw::kUnknownAuthority;
  if (problem->fault == CertificateFault::kExpired || problem->fault == CertificateFault::kWrongUsage)
    return std::nullopt;
  return CertificateFlaw::kNotAllowed;
}

}  // namespace

std::string_view name_of_flaw(CertificateFlaw flaw) {
  switch (flaw) {
    case CertificateFlaw::kExpired:
      return "expired";
    case CertificateFlaw::kNotYetValid:
      return "not_yet_valid";
    case CertificateFlaw::kNoServerAuth:
      return "no_server_auth";
    case CertificateFlaw::kNoClientAuth:
      return "no_client_auth";
    case CertificateFlaw::kWrongName:
      return "wrong_name";
    case CertificateFlaw::kUnknownAuthority:
      return "unknown_authority";
    case CertificateFlaw::kNotAllowed:
      return "not_allowed";
  }
  return "other";
}

std::set<CertificateFlaw> flaws_of_own_certificate(Tls& tls, const Expectations& expected) {
  std::set<CertificateFlaw> flaws;
  if (!tls.settings().certificate.given()) return flaws;
  const std::shared_ptr<const Credentials> credentials = tls.state().files.present();
  const Identity* const identity = credentials->identity(expected.role);
  if (identity == nullptr) return flaws;
  const bool serves = expected.role == CertificateRole::kServer;
  const std::int64_t now = wall_seconds();
  for (const Certificate& one : identity->chain) {
    if (now > one.facts().not_after_seconds) flaws.insert(CertificateFlaw::kExpired);
    if (now < one.facts().not_before_seconds) flaws.insert(CertificateFlaw::kNotYetValid);
    if (serves && !one.parsed().extensions.for_servers) flaws.insert(CertificateFlaw::kNoServerAuth);
    if (!serves && !one.parsed().extensions.for_clients) flaws.insert(CertificateFlaw::kNoClientAuth);
  }
  const auto is_named = [&](const std::string& host) { return identity->chain[0].is_valid_for(host); };
  if (!expected.hosts.empty() && std::ranges::none_of(expected.hosts, is_named))
    flaws.insert(CertificateFlaw::kWrongName);
  if (!expected.same_settings) return flaws;
  if (const auto flaw = flaw_by_settings(*credentials, identity->chain, expected.role)) flaws.insert(*flaw);
  return flaws;
}

}  // namespace etcdpp::net
