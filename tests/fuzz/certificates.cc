// The parsers of TLS files and the verifier read arbitrary bytes, and a certificate that these bytes have changed.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "certificates/certificate.h"
#include "certificates/host_names.h"
#include "certificates/tls_files.h"
#include "support/test_certificates.h"

namespace {

using namespace etcdpp;

void require_printable(std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) std::abort();
}

/// A trusted certificate, and the DER of a leaf below it.
struct Sample {
  Sample() {
    const test::TestCertificate ca(
        {{"ca"}, {{"basicConstraints", "CA:TRUE"}, {"nameConstraints", "permitted;DNS:test"}}});
    const auto leaf =
        ca.issue_as({{"leaf"}, {{"subjectAltName", "DNS:*.etcd.test,IP:::1"}, {"extendedKeyUsage", "serverAuth"}}});
    trusted = net::parse_certificates(ca.pem()).value();
    original = net::parse_certificates(leaf.pem()).value();
    der = net::printed_by([this](BIO* out) { i2d_X509_bio(out, net::x509_of(original[0])); });
  }
  net::Certificates trusted, original;
  std::string der;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Sample& sample = *new Sample;
  const std::string bytes(data, data + size);
  for (const char* type : {"CERTIFICATE", "PRIVATE KEY"}) {
    const std::string pem = std::string("-----BEGIN ") + type + "-----\n" + bytes + "\n-----END " + type + "-----\n";
    net::has_broken_block(pem);
    if (const auto trusted = net::parse_trusted(pem); !trusted) require_printable(trusted.error().context);
    if (const auto key = net::parse_private_key(pem); !key) require_printable(key.error().context);
  }
  if (const auto list = net::parse_revoked(bytes); !list) require_printable(list.error().context);
  net::dns_name_matches(bytes.substr(0, size / 2), bytes.substr(size / 2));

  std::string der = sample.der;
  for (std::size_t i = 0; i + 3 <= size; i += 3) der[(data[i] * 256u + data[i + 1]) % der.size()] = bytes[i + 2];
  const auto changed = net::certificate_from_der(der);
  if (!changed) {
    require_printable(changed.error().context);
    return 0;
  }
  const auto problem = net::verify_certificates({&*changed, 1}, sample.trusted, {.host = "a.etcd.test"});
  if (problem) require_printable(problem->text);
  // What the signature covers cannot change.
  const net::CertificateFacts &now = changed->facts(), &before = sample.original[0].facts();
  if (!problem && (now.subject != before.subject || now.serial != before.serial || now.dns_names != before.dns_names))
    std::abort();
  return 0;
}
