#include <etcdpp/net/certificates.h>

#include <optional>
#include <string>

#include <doctest/doctest.h>

#include "support/test_certificates.h"

namespace etcdpp::net {
namespace {

using test::TestCertificate;
using Wish = TestCertificate::Wish;

/// "accepted", or the text of the problem.
std::string verdict(const std::string& presented, const std::string& trusted,
                    const CertificateDemands& demands = {.role = CertificateRole::kClient}) {
  const auto chain = parse_certificates(presented);
  if (!chain) return chain.error().context;
  const auto problem = verify_certificates(*chain, parse_certificates(trusted).value(), demands);
  return problem ? problem->text : "accepted";
}

/// The verdict on a leaf of this kind, below a root of that kind.
std::string verdict_on(const Wish& leaf, const Wish& root = {{"ca"}, {{"basicConstraints", "CA:TRUE"}}}) {
  const TestCertificate ca(root);
  return verdict(ca.issue_as(leaf).pem(), ca.pem());
}

Wish leaf_with(const std::string& extension, const std::string& value) {
  return {{"leaf"}, {{extension, value}}};
}
Wish root_with(const std::string& extension, const std::string& value) {
  return {{"ca"}, {{"basicConstraints", "CA:TRUE"}, {extension, value}}};
}

TEST_CASE("verifier: a root, an intermediate or the leaf itself may be trusted") {
  const auto root = TestCertificate::authority("root"), middle = TestCertificate::authority("middle", &root);
  const auto leaf = middle.issue("leaf");
  CHECK(verdict(leaf.pem() + middle.pem(), root.pem()) == "accepted");
  CHECK(verdict(leaf.pem() + root.pem() + middle.pem(), root.pem()) == "accepted");
  CHECK(verdict(leaf.pem(), middle.pem()) == "accepted");
  CHECK(verdict(leaf.pem(), leaf.pem()) == "accepted");
  CHECK(verdict(leaf.pem(), root.pem(), {.trusted_name = "--cacert"})
            .contains("issued by \"CN=middle\") is not among --cacert"));
  CHECK(verdict(leaf.pem() + middle.pem() + root.pem(), TestCertificate::authority("other").pem())
            .contains("unknown authority"));
  CHECK(verify_certificates({}, {}, {})->fault == CertificateFault::kMissing);
}

TEST_CASE("verifier: issuers are found by their signature") {
  const auto one = TestCertificate::authority("ca"), two = TestCertificate::authority("ca");
  CHECK(verdict(one.issue("leaf").pem(), one.pem() + two.pem()) == "accepted");
  CHECK(verdict(two.issue("leaf").pem(), one.pem() + two.pem()) == "accepted");
  CHECK(verdict(two.issue("leaf").pem() + two.pem(), one.pem()).contains("another CA with the same name"));
  CHECK(verdict(one.issue("ca").pem(), one.pem()) == "accepted");
  CHECK(verdict(two.issue("ca").pem(), one.pem()).contains("unknown authority"));
  CHECK(verdict_on({.names = {"ca"}, .first_day = -9, .last_day = -1}).contains("expired at"));
}

TEST_CASE("verifier: the search ends among many certificates of one name") {
  const auto ca = TestCertificate::authority("ca");
  std::string presented = ca.issue("leaf").pem();
  for (int i = 0; i < 60; ++i) presented += TestCertificate::authority("ca", &ca).pem();
  CHECK(verdict(presented + ca.pem(), TestCertificate::authority("other").pem()).contains("too many certificates"));
}

TEST_CASE("verifier: among many trusted CAs of one name, the identifier of the key finds the issuer") {
  const Wish wish = root_with("subjectKeyIdentifier", "01");
  const TestCertificate other(wish), ca(root_with("subjectKeyIdentifier", "02"));
  std::string others, copies;
  for (int i = 0; i < 101; ++i) {
    others += other.issue_as(wish).pem();
    copies += other.pem();
  }
  CHECK(verdict(ca.issue_as(leaf_with("2.5.29.35", "DER:3003800102")).pem(), others + ca.pem()) == "accepted");
  CHECK(verdict(ca.issue("leaf").pem(), others + ca.pem()).contains("too many certificates"));
  CHECK(verdict(ca.issue("leaf").pem(), copies + ca.pem()) == "accepted");
}

TEST_CASE("verifier: a usage without entries allows everything") {
  CHECK(verdict_on(leaf_with("2.5.29.37", "DER:3000"), root_with("2.5.29.15", "DER:030100")) == "accepted");
}

TEST_CASE("verifier: name constraints follow the rules of Go") {
  const auto allows = [](const std::string& constraints, const std::string& names) {
    return verdict_on(leaf_with("subjectAltName", names), root_with("nameConstraints", constraints)) == "accepted";
  };
  CHECK_FALSE(allows("excluded;DNS:admin.corp.test", "DNS:*.CORP.test"));
  CHECK(allows("excluded;DNS:admin.corp.test", "DNS:*.test,DNS:superadmin.corp.test"));
  CHECK_FALSE(allows("permitted;DNS:admin.corp.test", "DNS:*.corp.test"));
  CHECK_FALSE(allows("permitted;DNS:.corp.test", "DNS:corp.test"));
  CHECK_FALSE(allows("excluded;DNS:corp.test", "DNS:a.corp.test."));
  CHECK_FALSE(allows("excluded;URI:corp.test", "URI:spiffe://me@prod.corp.test:1/a"));
  CHECK(allows("permitted;URI:corp.test", "URI:spiffe://prod.corp.test/a"));
  CHECK_FALSE(allows("permitted;DNS:corp.test", "URI:urn:a"));
  CHECK_FALSE(allows("excluded;email:corp.test", "email:a@it.corp.test"));
  CHECK_FALSE(allows("excluded;email:a@corp.test", "email:a@CORP.test"));
  CHECK(allows("excluded;email:a@corp.test", "email:A@corp.test"));
  CHECK_FALSE(allows("permitted;IP:10.0.0.0/255.0.0.0", "IP:::1"));
  CHECK(allows("permitted;IP:9.0.0.0/255.0.0.0,permitted;IP:10.1.2.3/255.0.0.0", "IP:10.0.0.1"));
}

TEST_CASE("verifier: only an authority may sign") {
  const auto root = TestCertificate::authority("root"), leaf = root.issue("leaf");
  CHECK(verdict(leaf.issue("forged").pem() + leaf.pem(), root.pem()).contains("is no CA"));
  CHECK(verdict(leaf.issue("forged").pem(), leaf.pem()).contains("is no CA"));
  const auto old = root.issue_as({.names = {"old"}, .version = X509_VERSION_1});
  CHECK(verdict(old.issue("forged").pem() + old.pem(), root.pem()).contains("is no CA"));
  CHECK(verdict(old.issue("leaf").pem(), old.pem()) == "accepted");
  CHECK(verdict_on({{"leaf"}}, root_with("keyUsage", "digitalSignature")).contains("may not sign"));
  const TestCertificate narrow({{"narrow"}, {{"basicConstraints", "CA:TRUE,pathlen:0"}}});
  const auto middle = TestCertificate::authority("middle", &narrow);
  CHECK(verdict(narrow.issue("leaf").pem(), narrow.pem()) == "accepted");
  CHECK(verdict(middle.issue("leaf").pem() + middle.pem(), narrow.pem()).contains("pathlen"));
}

TEST_CASE("verifier: dates count on the whole chain") {
  CHECK(verdict_on({.names = {"leaf"}, .first_day = 1}).contains("is valid only from"));
  const std::string text = verdict_on(
      {{"leaf"}}, {.names = {"ca"}, .extensions = {{"basicConstraints", "CA:TRUE"}}, .first_day = -9, .last_day = -1});
  CHECK(text.starts_with("x509: certificate has expired or is not yet valid: the certificate \"CN=ca\""));
}

TEST_CASE("verifier: of the usages, only the extended one counts, on the whole chain") {
  CHECK(verdict_on(leaf_with("keyUsage", "critical,keyEncipherment")) == "accepted");
  CHECK(verdict_on(leaf_with("nsCertType", "server")) == "accepted");
  CHECK(verdict_on(leaf_with("extendedKeyUsage", "anyExtendedKeyUsage")) == "accepted");
  CHECK(verdict_on(leaf_with("extendedKeyUsage", "serverAuth")).contains("lacks the extended key usage clientAuth"));
  CHECK(verdict_on(leaf_with("extendedKeyUsage", "1.2.3.4")).contains("incompatible key usage"));
  CHECK(
      verdict_on({{"leaf"}}, root_with("extendedKeyUsage", "serverAuth")).contains("usage: the certificate \"CN=ca\""));
}

TEST_CASE("verifier: keys and signatures are those that Go accepts") {
  for (const char* key : {"1024", "P-384", "P-521", "ED25519"}) {
    CHECK(verdict_on({.names = {"leaf"}, .key = key}, {{"ca"}, {{"basicConstraints", "CA:TRUE"}}, key}) == "accepted");
  }
  CHECK(verdict_on({.names = {"leaf"}, .key = "512"}).contains("only 512 bits"));
  CHECK(verdict_on({{"leaf"}}, {{"ca"}, {{"basicConstraints", "CA:TRUE"}}, "1024/2147483647"}) == "accepted");
  CHECK(verdict_on({{"leaf"}}, {{"ca"}, {{"basicConstraints", "CA:TRUE"}}, "1024/2147483649"}).contains("exponent"));
  CHECK(verdict_on({.names = {"leaf"}, .key = "ED448"}).contains("unsupported public key"));
  CHECK(verdict_on({.names = {"leaf"}, .key = "secp256k1"}).contains("unsupported elliptic curve"));
  CHECK(verdict_on({.names = {"leaf"}, .digest = "SHA1"}).contains("insecure or unsupported algorithm"));
  CHECK(verdict_on({{"leaf"}}, {.names = {"ca"}, .extensions = {{"basicConstraints", "CA:TRUE"}}, .digest = "SHA1"}) ==
        "accepted");
}

TEST_CASE("verifier: critical extensions and constraints are obeyed") {
  CHECK(verdict_on(leaf_with("1.2.3.4", "DER:0500")) == "accepted");
  CHECK(verdict_on(leaf_with("1.2.3.4", "critical,DER:0500")).contains("unhandled critical extension"));
  CHECK(verdict_on({{"leaf"}}, root_with("nsCertType", "critical,sslCA")).contains("unhandled critical extension"));
  const Wish constrained =
      root_with("nameConstraints", "critical,permitted;DNS:etcd.test,excluded;IP:10.0.0.0/255.0.0.0");
  CHECK(verdict_on(leaf_with("subjectAltName", "DNS:a.etcd.test,IP:127.0.0.1"), constrained) == "accepted");
  CHECK(verdict_on(leaf_with("subjectAltName", "DNS:a.other.test"), constrained).contains("not authorized to sign"));
  CHECK(verdict_on(leaf_with("subjectAltName", "IP:10.1.2.3"), constrained).contains("not authorized to sign"));
  const auto root = TestCertificate::authority("root");
  Wish demanding = root_with("policyConstraints", "critical,requireExplicitPolicy:0");
  demanding.extensions["2.5.29.32"] = "DER:3007300506032a0304";  // the policy 1.2.3.4
  const auto middle = root.issue_as(demanding);
  CHECK(verdict(middle.issue("leaf").pem() + middle.pem(), root.pem()).contains("lacks a policy"));
  CHECK(verdict(middle.issue_as(leaf_with("2.5.29.32", "DER:3007300506032a0304")).pem() + middle.pem(), root.pem()) ==
        "accepted");
}

TEST_CASE("verifier: a host is matched as in Go") {
  const auto ca = TestCertificate::authority("ca");
  const auto matches = [&ca](const std::string& names, const std::string& host) {
    return verdict(ca.issue("cn.test", names).pem(), ca.pem(), {.host = host}) == "accepted";
  };
  CHECK(matches("DNS:M1.etcd.test", "m1.ETCD.test."));
  CHECK(matches("DNS:*.etcd", "m1.etcd"));
  CHECK_FALSE(matches("DNS:*.etcd", "a.m1.etcd"));
  CHECK_FALSE(matches("DNS:*.etcd", "etcd"));
  CHECK_FALSE(matches("DNS:*", "etcd"));
  CHECK_FALSE(matches("DNS:a*.etcd.test", "ab.etcd.test"));
  CHECK_FALSE(matches("DNS:a.*.test", "a.etcd.test"));
  CHECK(matches("IP:::1", "[0:0::1]"));
  CHECK(matches("IP:127.0.0.1", "::ffff:127.0.0.1"));
  CHECK_FALSE(matches("DNS:127.0.0.1", "127.0.0.1"));
  CHECK(verdict(ca.issue("cn.test", "IP:::1").pem(), ca.pem(), {.host = "cn.test"}).contains("legacy Common Name"));
  CHECK(verdict(ca.issue("a", "IP:10.9.8.7").pem(), ca.pem(), {.host = "127.0.0.1"})
            .contains("valid for 10.9.8.7, not 127.0.0.1"));
}

TEST_CASE("certificate: the last common name counts, with all its bytes, and descriptions are safe to print") {
  const std::string name("root\0\n\x1b[2J", 10);
  const Certificate parsed = parse_certificates(TestCertificate({{"first", name}}).pem()).value().at(0);
  CHECK(parsed.facts().common_name == name);
  CHECK(parsed.description().find_first_of(std::string("\0\n\x1b", 3)) == std::string::npos);
}

TEST_CASE("certificate: a self-signed one names its hosts, and can be trusted as it is") {
  const KeyPair pair = make_self_signed({"localhost", "::1"}, 2).value();
  const CertificateFacts facts = parse_certificates(pair.key + pair.certificate).value().at(0).facts();
  CHECK(facts.subject == "O=etcd");
  CHECK((facts.not_after_seconds - facts.not_before_seconds) / 86400 == 730);
  CHECK(verdict(pair.certificate, pair.certificate, {.host = "localhost"}) == "accepted");
  CHECK(verdict(pair.certificate, pair.certificate, {.host = "::1"}) == "accepted");
}

}  // namespace
}  // namespace etcdpp::net
