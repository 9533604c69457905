// The parsers of TLS files and the verifier read arbitrary bytes, and a certificate, its issuer, keys and a
// revocation list that these bytes have changed.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include <etcdpp/base/base64.h>
#include <etcdpp/keys/keys.h>

#include "certificates/certificate.h"
#include "certificates/host_names.h"
#include "certificates/name_syntax.h"
#include "certificates/tls_files.h"
#include "support/test_certificates.h"

namespace {

using namespace etcdpp;

void require_printable(std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) std::abort();
}

/// Returns whether the result is a value.
template <typename T>
bool checked(const base::Result<T>& result) {
  if (!result) require_printable(result.error().context);
  return result.has_value();
}

std::string der_in(const std::string& pem) {
  return keys::read_pem(pem).blocks.at(0).der;
}

std::string block_of(const std::string& type, const std::string& body) {
  return "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n";
}

/// Each three bytes of `changes` name a place and its new value.
std::string changed_by(std::string_view changes, std::string bytes) {
  for (; changes.size() >= 3; changes.remove_prefix(3)) {
    const std::size_t place = static_cast<unsigned char>(changes[0]) * 256u + static_cast<unsigned char>(changes[1]);
    bytes[place % bytes.size()] = changes[2];
  }
  return bytes;
}

/// A trusted certificate and a leaf below it, with most of the extensions that we read.
struct Sample {
  Sample() {
    const test::TestCertificate ca({{"ca"},
                                    {{"basicConstraints", "CA:TRUE,pathlen:1"},
                                     {"keyUsage", "keyCertSign"},
                                     {"subjectKeyIdentifier", "01"},
                                     {"nameConstraints",
                                      "permitted;DNS:test,permitted;email:a@b.test,permitted;URI:.test,"
                                      "excluded;DNS:a.b.test,excluded;IP:10.0.0.0/255.0.0.0"},
                                     {"policyConstraints", "requireExplicitPolicy:0,inhibitPolicyMapping:1"},
                                     {"policyMappings", "1.2.3.4:1.2.3.5"},
                                     {"inhibitAnyPolicy", "1"},
                                     {"2.5.29.32", "DER:3007300506032a0304"}}});
    const auto own = ca.issue_as({{"leaf"},
                                  {{"subjectAltName", "DNS:*.etcd.test,IP:::1,email:a@b.test,URI:a://b@c.test:1/d"},
                                   {"extendedKeyUsage", "serverAuth"},
                                   {"crlDistributionPoints", "URI:a://b"},
                                   {"authorityInfoAccess", "OCSP;URI:a://b"},
                                   {"2.5.29.32", "DER:3007300506032a0305"}}});
    trusted = net::parse_certificates(ca.pem()).value();
    original = net::parse_certificates(own.pem()).value();
    issuer = der_in(ca.pem());
    leaf = der_in(own.pem());
    key_pair = own.key_pem() + own.pem() + ca.pem();
    revoked = ca.revoke(own);
    for (const char* kind : {"P-256", "ED25519", "1024"}) {
      private_keys.push_back(der_in(test::TestCertificate({.names = {"key"}, .key = kind}).key_pem()));
    }
    if (net::verify_certificates(original, trusted, {.host = "a.etcd.test"})) std::abort();
  }
  net::Certificates trusted, original;
  std::string issuer, leaf, key_pair, revoked;
  std::vector<std::string> private_keys;
};

void read_as_file(const std::string& content) {
  const net::NamedContent file{"file", content};
  net::Omissions omissions;
  checked(net::parse_identity(file, file, omissions));
  checked(net::parse_trusted(file, omissions));
  checked(net::parse_revoked(file, omissions));
  checked(keys::read_public_key(keys::read_pem(content)));
  for (const std::string& part : omissions.parts) require_printable(part);
}

void read_as_names(const std::string& bytes) {
  net::dns_name_matches(bytes.substr(0, bytes.size() / 2), bytes.substr(bytes.size() / 2));
  net::parse_mailbox(bytes);
  for (const std::string& uri : {bytes, "a://" + bytes}) {
    if (const auto authority = net::authority_of_uri(uri)) net::domain_of_authority(*authority);
  }
  checked(net::read_extensions(bytes));
}

void judge_leaf(const Sample& sample, const std::string& der) {
  const auto leaf = net::certificate_from_der(der);
  if (!checked(leaf)) return;
  // The verifier would stop at the signature.
  require_printable(
      sample.trusted[0].parsed().extensions.name_constraints->objection_to(leaf->parsed().extensions.names));
  const auto problem = net::verify_certificates({&*leaf, 1}, sample.trusted, {.host = "a.etcd.test"});
  if (problem) require_printable(problem->text);
  // What the signature covers cannot change.
  const net::CertificateFacts &now = leaf->facts(), &before = sample.original[0].facts();
  if (!problem && (now.subject != before.subject || now.serial != before.serial || now.dns_names != before.dns_names))
    std::abort();
}

/// Nobody checks the signature of a trusted certificate, so its changed extensions count.
void judge_issuer(const Sample& sample, const std::string& der) {
  const auto issuer = net::certificate_from_der(der);
  if (!checked(issuer)) return;
  if (const auto problem = net::verify_certificates(sample.original, {&*issuer, 1}, {}))
    require_printable(problem->text);
  const std::vector chain{sample.original.data(), &*issuer, &*issuer, sample.trusted.data()};
  net::has_valid_policies(chain);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Sample& sample = *new Sample;
  if (size == 0) return 0;
  const std::string bytes(data + 1, data + size);
  switch (data[0] % 8) {
    case 0:
      read_as_file(bytes + block_of("CERTIFICATE", bytes));
      break;
    case 1:
      read_as_file(changed_by(bytes, sample.key_pair));
      break;
    case 2:
      read_as_file(changed_by(bytes, sample.revoked));
      read_as_file(block_of("X509 CRL", base::base64(changed_by(bytes, sample.revoked))));
      break;
    case 3:
      for (const std::string& key : sample.private_keys) {
        checked(keys::read_private_key(keys::read_pem(block_of("PRIVATE KEY", base::base64(changed_by(bytes, key))))));
      }
      break;
    case 4:
      read_as_names(bytes);
      break;
    case 5:
      judge_issuer(sample, changed_by(bytes, sample.issuer));
      break;
    default:
      judge_leaf(sample, changed_by(bytes, sample.leaf));
  }
  return 0;
}
