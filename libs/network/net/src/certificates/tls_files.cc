#include "tls_files.h"

#include <openssl/pem.h>

#include <algorithm>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/keys/pem.h>
#include <etcdpp/net/errc.h>

#include "certificate.h"
#include "file_reading.h"

namespace etcdpp::net {
namespace {

constexpr std::size_t kMaxSkippedParts = 100;
constexpr const char* kNoCertificateBlock = "it has no complete PEM block of the type CERTIFICATE";

base::Error fault_in(const NamedContent& file, const std::string& why) {
  ERR_clear_error();
  return {Errc::kBadTlsFile, file.name + ": " + why};
}

void note_omission(const NamedContent& file, const std::string& what, Omissions& omissions) {
  if (omissions.parts.size() < kMaxSkippedParts) omissions.parts.push_back(file.name + ": " + what);
}

keys::PemText blocks_of(const NamedContent& file, Omissions& omissions) {
  keys::PemText text = keys::read_pem(file.bytes);
  for (const std::string& broken : text.broken) note_omission(file, broken, omissions);
  omissions.broken += text.broken.size();
  if (!text.broken.empty()) omissions.last_broken = file.name + ": " + text.broken.back();
  return text;
}

/// Certificates and keys may share a file, which `openssl ecparam` begins with the name of the curve.
void note_foreign_blocks(const NamedContent& file, const keys::PemText& text, Omissions& omissions) {
  bool has_key = false;
  for (const keys::PemBlock& block : text.blocks) {
    if (keys::is_private_key(block)) {
      if (std::exchange(has_key, true)) note_omission(file, block.name() + " is not the first key", omissions);
    } else if (block.type != PEM_STRING_X509 && block.type != PEM_STRING_ECPARAMETERS) {
      note_omission(file, block.name() + " is neither a CERTIFICATE nor a PRIVATE KEY", omissions);
    }
  }
}

base::Result<> read_own_chain(const NamedContent& file, const keys::PemText& text, Identity& identity,
                              Omissions& omissions) {
  for (const keys::PemBlock& block : text.blocks) {
    if (block.type != PEM_STRING_X509) continue;
    OwnedX509 x509 = x509_from_der(block.der);
    auto certificate = certificate_from_der(block.der);
    if (certificate) {
      identity.chain.push_back(std::move(*certificate));
    } else if (const std::string why = block.name() + ": " + certificate.error().context; identity.chain.empty()) {
      return fault_in(file, why);
    } else {
      note_omission(file, why + (x509 ? "; it is presented, but etcd and its clients will refuse it" : ""), omissions);
    }
    if (x509) identity.presented.push_back(std::move(x509));
  }
  if (identity.chain.empty()) return fault_in(file, kNoCertificateBlock + text.hint());
  return {};
}

/// Takes one list from the start of `der`, and returns whether there is one.
bool take_revocation_list(std::string_view& der, SerialNumbers& serials) {
  const auto* const start = reinterpret_cast<const unsigned char*>(der.data());
  const unsigned char* at = start;
  const Owned<X509_CRL, X509_CRL_free> list(d2i_X509_CRL(nullptr, &at, std::ssize(der)));
  ERR_clear_error();
  if (!list) return false;
  der.remove_prefix(static_cast<std::size_t>(at - start));
  const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    serials.insert(serial_text(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i))));
  }
  return true;
}

base::Result<std::string> content_at(const std::string& path) {
  auto content = read_tls_file(path);
  if (!content)
    return fault_in({base::printable(path), {}}, content.error().context).with_next_step(content.error().next_step);
  return content;
}

}  // namespace

base::Result<Identity> parse_identity(const NamedContent& certificate, const NamedContent& key, Omissions& omissions) {
  Identity identity;
  keys::PemText text = blocks_of(certificate, omissions);
  ETCDPP_TRY(read_own_chain(certificate, text, identity, omissions));
  note_foreign_blocks(certificate, text, omissions);
  if (key.bytes != certificate.bytes) {
    text = blocks_of(key, omissions);
    note_foreign_blocks(key, text, omissions);
  }
  const auto secret = keys::read_private_key(text);
  if (!secret) return fault_in(key, secret.error().context).with_next_step(secret.error().next_step);
  identity.key = *secret;
  if (const std::string why = unusable_key(identity.key.get()); !why.empty()) return fault_in(key, "it has " + why);
  if (X509_check_private_key(x509_of(identity.chain[0]), identity.key.get()) != 1) {
    return fault_in(key, "tls: private key does not match public key of " + identity.chain[0].description() +
                             ", which is the first in " + certificate.name);
  }
  return identity;
}

base::Result<Certificates> parse_trusted(const NamedContent& file, Omissions& omissions) {
  const keys::PemText text = blocks_of(file, omissions);
  Certificates certificates;
  for (const keys::PemBlock& block : text.blocks) {
    auto certificate = certificate_from_der(block.der);
    if (!certificate) return fault_in(file, block.name() + ": " + certificate.error().context);
    certificates.push_back(std::move(*certificate));
  }
  if (certificates.empty()) note_omission(file, kNoCertificateBlock, omissions);
  return certificates;
}

base::Result<SerialNumbers> parse_revoked(const NamedContent& file, Omissions& omissions) {
  SerialNumbers serials;
  std::string_view rest = file.bytes;
  bool has_list = false;
  while (take_revocation_list(rest, serials)) has_list = true;
  const keys::PemText text = keys::read_pem(rest);
  if (!text.broken.empty()) return fault_in(file, text.broken.front());
  for (const keys::PemBlock& block : text.blocks) {
    if (std::string_view der = block.der; take_revocation_list(der, serials)) {
      has_list = true;
    } else if (block.type == PEM_STRING_X509_CRL) {
      return fault_in(file, "x509: malformed crl in " + block.name());
    } else {
      note_omission(file, block.name() + " is no revocation list", omissions);
    }
  }
  if (!has_list) return fault_in(file, "x509: malformed crl: it has no complete revocation list in DER or PEM");
  // etcd reads only the first list, so what follows is no error.
  if (text.blocks.empty() && rest.find_first_not_of(" \t\r\n") != std::string_view::npos) {
    note_omission(file, "its last " + std::to_string(rest.size()) + " bytes are no revocation list", omissions);
  }
  return serials;
}

Certificates parse_usable_certificates(std::string_view pem) {
  const keys::PemText text = keys::read_pem(pem);
  Certificates certificates;
  for (const keys::PemBlock& block : text.blocks) {
    if (block.type != PEM_STRING_X509) continue;
    if (auto certificate = certificate_from_der(block.der)) certificates.push_back(std::move(*certificate));
  }
  return certificates;
}

base::Result<Certificates> parse_certificates(std::string_view pem) {
  const keys::PemText text = keys::read_pem(pem);
  Certificates certificates;
  for (const keys::PemBlock& block : text.blocks) {
    if (block.type != PEM_STRING_X509) continue;
    ETCDPP_ASSIGN(Certificate certificate, certificate_from_der(block.der));
    certificates.push_back(std::move(certificate));
  }
  if (certificates.empty()) return base::Error(Errc::kBadCertificate, kNoCertificateBlock + text.hint());
  return certificates;
}

base::Result<KeyPair> read_key_pair(const std::string& certificate_path, const std::string& key_path,
                                    SkippedParts& skipped) {
  ETCDPP_ASSIGN(const std::string certificate, content_at(certificate_path));
  ETCDPP_ASSIGN(const std::string key, content_at(key_path));
  Omissions omissions;
  ETCDPP_ASSIGN(const Identity identity, parse_identity({base::printable(certificate_path), certificate},
                                                        {base::printable(key_path), key}, omissions));
  skipped.insert(skipped.end(), omissions.parts.begin(), omissions.parts.end());
  KeyPair pair;
  pair.certificate = printed_by([&](BIO* out) {
    for (const OwnedX509& one : identity.presented) PEM_write_bio_X509(out, one.get());
  });
  pair.key = printed_by(
      [&](BIO* out) { PEM_write_bio_PrivateKey(out, identity.key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
  return pair;
}

base::Result<Certificates> read_authorities(const std::string& path, SkippedParts& skipped) {
  ETCDPP_ASSIGN(const std::string content, content_at(path));
  Omissions omissions;
  ETCDPP_ASSIGN(Certificates trusted, parse_trusted({base::printable(path), content}, omissions));
  skipped.insert(skipped.end(), omissions.parts.begin(), omissions.parts.end());
  return trusted;
}

std::string pem_of(std::span<const Certificate> certificates) {
  std::string pem;
  for (const Certificate& one : certificates) pem += one.pem();
  return pem;
}

}  // namespace etcdpp::net
