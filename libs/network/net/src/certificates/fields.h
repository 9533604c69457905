#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <etcdpp/base/result.h>

namespace etcdpp::net {

/// The fields of a certificate (RFC 5280, 4.1). The views point into its DER.
struct CertificateFields {
  std::int64_t version = 1;
  std::string_view issuer;  ///< encoded, like the next two
  std::string_view subject;
  std::string_view public_key;
  std::string common_name;  ///< the last one, in UTF-8
  std::int64_t not_before_seconds = 0;
  std::int64_t not_after_seconds = 0;
  std::string_view extensions;  ///< for read_extensions(). Before version 3, they do not count.
};

/// It fails with Errc::kBadCertificate where Go fails. OpenSSL takes more: BER, other kinds of strings and times, and
/// compressed keys.
base::Result<CertificateFields> read_certificate_fields(std::string_view der);

}  // namespace etcdpp::net
