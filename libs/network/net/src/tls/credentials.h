#pragma once

#include <memory>
#include <optional>
#include <string>

#include <etcdpp/net/certificates.h>
#include <etcdpp/net/tls.h>

#include "certificates/openssl.h"
#include "certificates/tls_files.h"

namespace etcdpp::net {

/// The contents of the files of TlsSettings at one time. A handshake uses one such object from its start to its end.
///
/// Threads: any, because it does not change once it is shared.
struct Credentials {
  std::shared_ptr<const TlsSettings> settings;
  /// Each of these is null if its file is not given, or has never been usable.
  std::shared_ptr<const Identity> own;
  std::shared_ptr<const Identity> own_as_client;
  std::shared_ptr<const Certificates> trusted;
  std::shared_ptr<const SerialNumbers> revoked;
  /// Why `revoked` is null although its file is given.
  std::string revoked_error;
  /// Only the contexts of make_context() are set. There is none for listening without `own`.
  std::shared_ptr<SSL_CTX> listening;
  std::shared_ptr<SSL_CTX> dialling;

  /// What this side presents in that role, or null, and the file that it comes from.
  const Identity* identity(CertificateRole role) const;
  const TlsFile& certificate_file(CertificateRole role) const;
  /// What messages call the trusted certificates.
  std::string trusted_name() const;

  /// Judges what the other side has presented in that role. For a server, `host` is the name that was dialled.
  std::optional<CertificateProblem> judge(const Certificates& presented, CertificateRole role,
                                          const std::string& host) const;
};

}  // namespace etcdpp::net
