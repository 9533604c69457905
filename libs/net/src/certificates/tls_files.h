#pragma once

#include <set>
#include <string>
#include <string_view>

#include <etcdpp/net/certificates.h>

#include "openssl.h"

namespace etcdpp::net {

/// These functions read and parse the files of TlsSettings. The context of an error says what is wrong, without the
/// path.

/// Reads a regular file of at most 64 MiB.
base::Result<std::string> read_tls_file(const std::string& path);

/// Whether a PEM text has a block that cannot be decoded, as a half-written file has. The parsers skip such blocks, as
/// Go does.
bool has_broken_block(std::string_view pem);
/// Each block must be a certificate. There may be none.
base::Result<Certificates> parse_trusted(std::string_view pem);
/// Skips everything but the certificates that can be parsed.
Certificates parse_usable_certificates(std::string_view pem);
/// The first private key of a PEM text.
base::Result<OwnedKey> parse_private_key(std::string_view pem);

using SerialNumbers = std::set<std::string>;
/// The serial numbers of a revocation list, in the form of CertificateFacts. As in etcd, the list's signature, issuer
/// and dates do not count.
base::Result<SerialNumbers> parse_revoked(std::string_view der);

}  // namespace etcdpp::net
