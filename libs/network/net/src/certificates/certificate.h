#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/net/certificates.h>

#include "extensions.h"
#include "openssl.h"

namespace etcdpp::net {

struct Certificate::Parsed {
  OwnedX509 x509;
  CertificateFacts facts;
  std::int64_t version = 1;
  std::string subject;  ///< encoded, like the next two
  std::string issuer;
  std::string public_key;
  Extensions extensions;
};

inline X509* x509_of(const Certificate& certificate) {
  return certificate.parsed().x509.get();
}

/// Null unless OpenSSL can decode all of it.
OwnedX509 x509_from_der(std::string_view der);

/// Takes a further reference to `x509`. Both fail with Errc::kBadCertificate for what Go does not parse.
base::Result<Certificate> certificate_from(X509* x509);
base::Result<Certificate> certificate_from_der(std::string_view der);

/// Why Go does not check signatures with this key, or empty.
std::string unusable_key(const EVP_PKEY* key);
std::string serial_text(const ASN1_INTEGER* serial);

/// The time of the system, in seconds since 1970.
std::int64_t wall_seconds();
/// For messages: "2026-03-01T12:00:00Z".
std::string time_text(std::int64_t seconds);
/// For messages: the start of a text from the other side, escaped.
std::string shown(std::string_view text);
/// The same for a list, with commas.
std::string shown_list(const std::vector<std::string>& texts);
/// Go's words for a certificate that does not name `host`.
std::string host_mismatch(const Certificate& certificate, std::string_view host);

}  // namespace etcdpp::net
