#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/keys/keys.h>
#include <etcdpp/net/certificates.h>

#include "openssl.h"

namespace etcdpp::net {

// These functions parse the contents of the files of TlsSettings. The context of an error says what is wrong.

/// What a parser has passed over.
struct Omissions {
  SkippedParts parts;
  /// How many of them are broken blocks, as a half-written file has one.
  std::size_t broken = 0;
  std::string last_broken;
};

/// A file's content, and what messages call the file. They begin with that.
struct NamedContent {
  std::string name;
  std::string_view bytes;
};

/// A certificate with its intermediates, and its key.
struct Identity {
  /// What is presented. As in Go, only the first must be one that Go parses.
  std::vector<OwnedX509> presented;
  /// Those of them that it parses.
  Certificates chain;
  keys::Key key;
};

base::Result<Identity> parse_identity(const NamedContent& certificate, const NamedContent& key, Omissions& omissions);

/// Each block must be a certificate. There may be none.
base::Result<Certificates> parse_trusted(const NamedContent& file, Omissions& omissions);

using SerialNumbers = std::set<std::string>;
/// The serial numbers of one or more revocation lists in DER or PEM, in the form of CertificateFacts. As in etcd, a
/// list's signature, issuer and dates do not count. A broken block is an error, because it may have revoked anybody.
base::Result<SerialNumbers> parse_revoked(const NamedContent& file, Omissions& omissions);

/// Skips everything but the certificates that can be parsed.
Certificates parse_usable_certificates(std::string_view pem);

}  // namespace etcdpp::net
