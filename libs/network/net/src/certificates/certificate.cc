#include "certificate.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/errc.h>

#include "fields.h"
#include "host_names.h"

namespace etcdpp::net {
namespace {

constexpr std::size_t kLongestShown = 256;
constexpr int kMinRsaBits = 1024;
constexpr int kMaxExponentBits = 31;

base::Error bad_certificate(std::string why) {
  ERR_clear_error();
  return {Errc::kBadCertificate, std::move(why)};
}

std::string name_text(const X509_NAME* name) {
  return printed_by([name](BIO* out) { X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB); });
}

bool has_known_curve(const EVP_PKEY* key) {
  std::array<char, 64> name{};
  int spelled_out = 0;
  EVP_PKEY_get_int_param(key, OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &spelled_out);
  if (spelled_out != 0 || EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) != 1) return false;
  const int curve = OBJ_txt2nid(name.data());
  return curve == NID_secp224r1 || curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 || curve == NID_secp521r1;
}

base::Result<> read_as_go_does(std::string_view der, Certificate::Parsed& parsed) {
  ETCDPP_ASSIGN(CertificateFields fields, read_certificate_fields(der));
  ETCDPP_ASSIGN(parsed.extensions, read_extensions(fields.extensions));
  parsed.version = fields.version;
  parsed.subject = fields.subject;
  parsed.issuer = fields.issuer;
  parsed.public_key = fields.public_key;
  CertificateFacts& facts = parsed.facts;
  facts.common_name = std::move(fields.common_name);
  facts.not_before_seconds = fields.not_before_seconds;
  facts.not_after_seconds = fields.not_after_seconds;
  facts.dns_names = parsed.extensions.names.dns_names;
  for (const std::string& address : parsed.extensions.names.addresses) {
    facts.addresses.push_back(address_from_bytes(address).value_or(""));
  }
  ASN1_OBJECT* algorithm = nullptr;
  X509_PUBKEY_get0_param(&algorithm, nullptr, nullptr, nullptr, X509_get_X509_PUBKEY(parsed.x509.get()));
  if (OBJ_obj2nid(algorithm) != NID_X9_62_id_ecPublicKey) return {};
  const EVP_PKEY* const key = X509_get0_pubkey(parsed.x509.get());
  if (key == nullptr || !has_known_curve(key)) return bad_certificate("x509: unsupported elliptic curve");
  return {};
}

base::Result<Certificate> certificate_of(OwnedX509 x509, std::string_view der) {
  if (!x509) return bad_certificate("x509: malformed certificate");
  auto parsed = std::make_shared<Certificate::Parsed>();
  parsed->facts.subject = name_text(X509_get_subject_name(x509.get()));
  parsed->facts.issuer = name_text(X509_get_issuer_name(x509.get()));
  parsed->facts.serial = serial_text(X509_get0_serialNumber(x509.get()));
  parsed->x509 = std::move(x509);
  Certificate certificate(parsed);
  if (const auto read = read_as_go_does(der, *parsed); !read) {
    return bad_certificate(read.error().context + " in " + certificate.description());
  }
  ERR_clear_error();
  return certificate;
}

}  // namespace

OwnedX509 x509_from_der(std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const auto* const end = at + der.size();
  OwnedX509 x509(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
  ERR_clear_error();
  if (at != end) x509.reset();
  return x509;
}

base::Result<Certificate> certificate_from(X509* x509) {
  X509_up_ref(x509);
  return certificate_of(OwnedX509(x509), printed_by([x509](BIO* out) { i2d_X509_bio(out, x509); }));
}

base::Result<Certificate> certificate_from_der(std::string_view der) {
  return certificate_of(x509_from_der(der), der);
}

const CertificateFacts& Certificate::facts() const {
  return parsed_->facts;
}

bool Certificate::is_valid_for(std::string_view host) const {
  if (const auto address = canonical_address(host)) return std::ranges::count(facts().addresses, *address) != 0;
  return std::ranges::any_of(facts().dns_names,
                             [host](const std::string& name) { return dns_name_matches(name, host); });
}

std::string Certificate::description() const {
  return "the certificate \"" + shown(facts().subject) + "\" (serial " + shown(facts().serial) + ", issued by \"" +
         shown(facts().issuer) + "\")";
}

std::string Certificate::pem() const {
  return printed_by([this](BIO* out) { PEM_write_bio_X509(out, parsed_->x509.get()); });
}

std::string unusable_key(const EVP_PKEY* key) {
  if (key != nullptr && EVP_PKEY_is_a(key, "RSA")) {
    BIGNUM* exponent = nullptr;
    EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_RSA_E, &exponent);
    const Owned<BIGNUM, BN_free> owned(exponent);
    // With a huge exponent, checking a signature would cost as much as making one.
    if (!owned || BN_num_bits(exponent) > kMaxExponentBits) return "an RSA key whose public exponent is too large";
    const int bits = EVP_PKEY_get_bits(key);
    return bits >= kMinRsaBits ? "" : "an RSA key of only " + std::to_string(bits) + " bits";
  }
  if (key != nullptr && (EVP_PKEY_is_a(key, "ED25519") || (EVP_PKEY_is_a(key, "EC") && has_known_curve(key))))
    return {};
  return "a key that is not RSA, Ed25519, or ECDSA on a named NIST curve";
}

std::string serial_text(const ASN1_INTEGER* serial) {
  return base::hex(bytes_of(serial));
}

std::int64_t wall_seconds() {
  return std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
}

std::string time_text(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm utc{};
  ::gmtime_r(&time, &utc);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &utc)};
}

std::string shown(std::string_view text) {
  return base::printable(text.substr(0, kLongestShown)) + (text.size() > kLongestShown ? "..." : "");
}

std::string shown_list(const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) list.append(list.empty() ? "" : ", ").append(text);
  return shown(list);
}

std::string host_mismatch(const Certificate& certificate, std::string_view host) {
  const CertificateFacts& facts = certificate.facts();
  const bool is_address = canonical_address(host).has_value();
  const std::vector<std::string>& names = is_address ? facts.addresses : facts.dns_names;
  if (!names.empty()) return "x509: certificate is valid for " + shown_list(names) + ", not " + shown(host);
  if (is_address)
    return "x509: cannot validate certificate for " + shown(host) + " because it doesn't contain any IP SANs";
  if (dns_name_matches(facts.common_name, host))
    return "x509: certificate relies on legacy Common Name field, use SANs instead";
  return "x509: certificate is not valid for any names, but wanted to match " + shown(host);
}

}  // namespace etcdpp::net
