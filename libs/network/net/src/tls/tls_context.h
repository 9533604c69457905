#pragma once

#include <memory>
#include <string>
#include <vector>

#include "credentials.h"

namespace etcdpp::net {

/// The cipher suites of TLS 1.2, in OpenSSL's words.
struct CipherList {
  std::string usable;                ///< with colons, the best one first
  std::vector<std::string> lacking;  ///< Go's names of those that OpenSSL does not have
};
/// Translates TlsSettings::cipher_suites. The suites of TLS 1.3 cannot be restricted, so their names are skipped.
CipherList cipher_list(const std::vector<std::string>& names);

/// Makes OpenSSL's settings for the side that has this role. All of them are set here, so that openssl.cnf decides
/// nothing. Only a TlsStream may use the result.
base::Result<std::shared_ptr<SSL_CTX>> make_context(const Credentials& credentials, CertificateRole role);

}  // namespace etcdpp::net
