#include "credentials.h"

#include <algorithm>

#include "certificates/certificate.h"

namespace etcdpp::net {
namespace {

std::optional<CertificateProblem> judge_allowed_names(const Certificate& leaf, const TlsSettings& settings) {
  const auto& names = settings.allowed_common_names;
  const auto& hosts = settings.allowed_hosts;
  if ((names.empty() && hosts.empty()) || std::ranges::count(names, leaf.facts().common_name) != 0 ||
      std::ranges::any_of(hosts, [&](const std::string& host) { return leaf.is_valid_for(host); })) {
    return std::nullopt;
  }
  return {{CertificateFault::kNotAllowed, "client certificate authentication failed: " + leaf.description() +
                                              " has none of the names in " + settings.allowed_flag + " (" +
                                              shown_list(names.empty() ? hosts : names) + ")"}};
}

std::optional<CertificateProblem> judge_revocation(const Certificates& presented, const Credentials& credentials) {
  const TlsFile& file = credentials.settings->revoked;
  if (!file.given()) return std::nullopt;
  if (!credentials.revoked) {
    return {{CertificateFault::kNotAllowed,
             "all certificates are refused until the revocation list can be read: " + credentials.revoked_error}};
  }
  for (const Certificate& one : presented) {
    if (!credentials.revoked->contains(one.facts().serial)) continue;
    return {{CertificateFault::kRevoked, "transport: certificate serial " + shown(one.facts().serial) +
                                             " revoked: " + one.description() + " is listed in " + file.name()}};
  }
  return std::nullopt;
}

}  // namespace

const Identity* Credentials::identity(CertificateRole role) const {
  return role == CertificateRole::kClient && own_as_client ? own_as_client.get() : own.get();
}

const TlsFile& Credentials::certificate_file(CertificateRole role) const {
  return role == CertificateRole::kClient && own_as_client ? settings->client_certificate : settings->certificate;
}

std::string Credentials::trusted_name() const {
  const TlsFile& file = settings->trusted;
  return file.given() ? "the CAs in " + file.name() : "the CAs of the system (" + file.flag + " is not given)";
}

std::optional<CertificateProblem> Credentials::judge(const Certificates& presented, CertificateRole role,
                                                     const std::string& host) const {
  const CertificateDemands demands{.role = role, .host = host, .trusted_name = trusted_name()};
  if (auto problem = verify_certificates(presented, trusted ? *trusted : system_roots(), demands)) {
    problem->text.insert(0, "tls: failed to verify certificate: ");
    return problem;
  }
  if (auto problem = judge_allowed_names(presented[0], *settings)) return problem;
  return role == CertificateRole::kClient ? judge_revocation(presented, *this) : std::nullopt;
}

}  // namespace etcdpp::net
