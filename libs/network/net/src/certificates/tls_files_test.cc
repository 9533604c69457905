#include "tls_files.h"

#include <unistd.h>

#include <array>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/base64.h>

#include "support/test_certificates.h"

namespace etcdpp::net {
namespace {

std::string pem_block_of(const std::string& type, const std::string& der) {
  return "-----BEGIN " + type + "-----\n" + base::base64(der) + "\n\n-----END " + type + "-----\n";
}

TEST_CASE("tls files: a key pair comes back as plain PEM, and what is passed over is told") {
  const test::CertificateFolder folder;
  const auto ca = test::TestCertificate::authority("ca"), own = ca.issue("own");
  const auto odd = ca.issue_as({{"odd"}, {{"2.5.29.37", "DER:00"}}});
  const std::string key = pem_block_of("ANY PRIVATE KEY", keys::read_pem(own.key_pem()).blocks.at(0).der);
  const std::string path =
      folder.write("own", key + own.pem() + odd.pem() + pem_block_of("PKCS7", "x") + ca.key_pem() + " " + ca.pem());
  SkippedParts skipped;
  const KeyPair pair = read_key_pair(path, path, skipped).value();
  CHECK(pair.certificate == own.pem() + odd.pem());
  REQUIRE(skipped.size() == 4);
  CHECK(skipped[0].starts_with(path + ": line "));
  CHECK(skipped[1].contains("it is presented, but"));
  CHECK(skipped[2].contains("the block PKCS7"));
  CHECK(skipped[3].ends_with("is not the first key"));
  skipped.clear();
  CHECK(read_key_pair(folder.write("pem", pair.certificate), folder.write("key", pair.key), skipped));
  CHECK(read_key_pair(path, folder.write("key", ca.key_pem()), skipped).error().context.contains("does not match"));
  CHECK(read_key_pair(path, folder.path("none"), skipped).error().context.starts_with(folder.path("none: No such")));
}

TEST_CASE("tls files: a pipe can be read again") {
  const std::string pem = test::TestCertificate::authority("ca").pem();
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  REQUIRE(::write(ends[1], pem.data(), pem.size()) == std::ssize(pem));
  ::close(ends[1]);
  SkippedParts skipped;
  for (int i = 0; i < 2; ++i) {
    CHECK(pem_of(read_authorities("/dev/fd/" + std::to_string(ends[0]), skipped).value()) == pem);
  }
  CHECK(skipped.empty());
  ::close(ends[0]);
}

TEST_CASE("tls files: all revocation lists of a file count, in DER and in PEM") {
  const auto ca = test::TestCertificate::authority("ca");
  const std::string one = ca.revoke(ca.issue("one")), two = ca.revoke(ca.issue("two"));
  const std::string both = pem_block_of("X509 CRL", one) + pem_block_of("X509 CRL", two);
  Omissions omissions;
  CHECK(parse_revoked({"crl", both}, omissions).value().size() == 2);
  CHECK(parse_revoked({"crl", one + two + "\n"}, omissions).value().size() == 2);
  CHECK(omissions.parts.empty());
  CHECK(parse_revoked({"crl", ca.pem() + both}, omissions).value().size() == 2);
  CHECK(parse_revoked({"crl", one + two.substr(0, 50)}, omissions).value().size() == 1);
  CHECK(omissions.parts.size() == 2);
  for (const std::string& unusable : {std::string(), one.substr(0, 50), both.substr(0, both.size() - 9), ca.pem(),
                                      both + pem_block_of("X509 CRL", "x")}) {
    CHECK_FALSE(parse_revoked({"crl", unusable}, omissions));
  }
}

}  // namespace
}  // namespace etcdpp::net
