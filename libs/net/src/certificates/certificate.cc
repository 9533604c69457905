#include "certificate.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <set>

#include <etcdpp/base/bytes.h>
#include <etcdpp/net/errc.h>

#include "host_names.h"

namespace etcdpp::net {
namespace {

constexpr std::size_t kLongestShown = 256;
constexpr int kLeastRsaBits = 1024;
constexpr int kMostExponentBits = 31;

constexpr std::array kHandledExtensions = {NID_key_usage,         NID_basic_constraints,       NID_subject_alt_name,
                                           NID_name_constraints,  NID_crl_distribution_points, NID_policy_constraints,
                                           NID_ext_key_usage,     NID_certificate_policies,    NID_policy_mappings,
                                           NID_inhibit_any_policy};
constexpr std::array kNeverCritical = {NID_subject_key_identifier, NID_authority_key_identifier, NID_info_access};

base::Error bad_certificate(std::string why) {
  ERR_clear_error();
  return {Errc::kBadCertificate, std::move(why)};
}

std::string name_text(const X509_NAME* name) {
  return printed_by([name](BIO* out) { X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB); });
}

std::string last_common_name(const X509_NAME* name) {
  for (int i = X509_NAME_entry_count(name) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) != NID_commonName) continue;
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(entry));
    std::string result = size > 0 ? std::string(text, text + size) : std::string();
    OPENSSL_free(text);
    return result;
  }
  return {};
}

bool read_time(const ASN1_TIME* time, std::int64_t& seconds) {
  std::tm utc{};
  if (ASN1_TIME_to_tm(time, &utc) != 1) return false;
  seconds = ::timegm(&utc);
  return true;
}

bool has_known_curve(const EVP_PKEY* key) {
  std::array<char, 64> name{};
  int spelled_out = 0;
  EVP_PKEY_get_int_param(key, OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &spelled_out);
  if (spelled_out != 0 || EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) != 1) return false;
  const int curve = OBJ_txt2nid(name.data());
  return curve == NID_secp224r1 || curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 || curve == NID_secp521r1;
}

bool is_known_name_type(int type) {
  return type == GEN_DNS || type == GEN_IPADD || type == GEN_EMAIL || type == GEN_URI;
}

base::Result<> read_alternative_names(Certificate::Parsed& parsed) {
  int critical = 0;
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(parsed.x509.get(), NID_subject_alt_name, &critical, nullptr)));
  if (!names) return {};
  bool any_known = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* const value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (!is_known_name_type(type)) continue;
    any_known = true;
    const std::string_view bytes = bytes_of(static_cast<const ASN1_STRING*>(value));
    if (type == GEN_IPADD) {
      auto address = address_from_bytes(bytes);
      if (!address) return bad_certificate("x509: an IP address has " + std::to_string(bytes.size()) + " bytes");
      parsed.facts.addresses.push_back(std::move(*address));
    } else if (std::ranges::any_of(bytes, [](unsigned char c) { return c > 0x7f; })) {
      return bad_certificate("x509: a subject alternative name is not ASCII");
    } else if (type == GEN_DNS) {
      parsed.facts.dns_names.emplace_back(bytes);
    }
  }
  if (critical == 1 && !any_known) parsed.unhandled_extension = LN_subject_alt_name;
  return {};
}

void read_name_constraints(Certificate::Parsed& parsed) {
  int critical = 0;
  parsed.name_constraints.reset(
      static_cast<NAME_CONSTRAINTS*>(X509_get_ext_d2i(parsed.x509.get(), NID_name_constraints, &critical, nullptr)));
  if (!parsed.name_constraints) return;
  for (auto* subtrees : {parsed.name_constraints->permittedSubtrees, parsed.name_constraints->excludedSubtrees}) {
    for (int i = sk_GENERAL_SUBTREE_num(subtrees) - 1; i >= 0; --i) {
      if (is_known_name_type(sk_GENERAL_SUBTREE_value(subtrees, i)->base->type)) continue;
      GENERAL_SUBTREE_free(sk_GENERAL_SUBTREE_delete(subtrees, i));
      if (critical == 1) parsed.unhandled_extension = LN_name_constraints;
    }
  }
}

base::Result<> read_extensions(Certificate::Parsed& parsed) {
  X509* const x509 = parsed.x509.get();
  if ((X509_get_extension_flags(x509) & EXFLAG_INVALID) != 0) return bad_certificate("x509: malformed extension");
  std::set<std::string> seen;
  for (int i = 0; i < X509_get_ext_count(x509); ++i) {
    X509_EXTENSION* const extension = X509_get_ext(x509, i);
    const ASN1_OBJECT* const object = X509_EXTENSION_get_object(extension);
    std::array<char, 128> text{};
    OBJ_obj2txt(text.data(), text.size(), object, 0);
    const std::string name = text.data();
    if (!seen.insert(name).second) return bad_certificate("x509: certificate contains duplicate extension " + name);
    if (X509_EXTENSION_get_critical(extension) == 0) continue;
    const int id = OBJ_obj2nid(object);
    if (std::ranges::count(kNeverCritical, id) != 0) {
      return bad_certificate("x509: " + name + " incorrectly marked critical");
    }
    if (std::ranges::count(kHandledExtensions, id) == 0) parsed.unhandled_extension = name;
  }
  read_name_constraints(parsed);
  return read_alternative_names(parsed);
}

}  // namespace

base::Result<Certificate> certificate_from(X509* x509) {
  auto parsed = std::make_shared<Certificate::Parsed>();
  X509_up_ref(x509);
  parsed->x509.reset(x509);
  CertificateFacts& facts = parsed->facts;
  facts.subject = name_text(X509_get_subject_name(x509));
  facts.issuer = name_text(X509_get_issuer_name(x509));
  facts.common_name = last_common_name(X509_get_subject_name(x509));
  facts.serial = serial_text(X509_get0_serialNumber(x509));
  Certificate certificate(parsed);
  const auto refuse = [&](const std::string& why) { return bad_certificate(why + " in " + certificate.description()); };
  if (ASN1_STRING_type(X509_get0_serialNumber(x509)) == V_ASN1_NEG_INTEGER)
    return refuse("x509: negative serial number");
  if (!read_time(X509_get0_notBefore(x509), facts.not_before_seconds) ||
      !read_time(X509_get0_notAfter(x509), facts.not_after_seconds)) {
    return refuse("x509: malformed validity");
  }
  if (const EVP_PKEY* key = X509_get0_pubkey(x509);
      key != nullptr && EVP_PKEY_is_a(key, "EC") && !has_known_curve(key)) {
    return refuse("x509: unsupported elliptic curve");
  }
  if (const auto read = read_extensions(*parsed); !read) return refuse(read.error().context);
  ERR_clear_error();
  return certificate;
}

base::Result<Certificate> certificate_from_der(std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const auto* const end = at + der.size();
  const OwnedX509 x509(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
  if (!x509 || at != end) return bad_certificate("x509: malformed certificate");
  return certificate_from(x509.get());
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
    if (!owned || BN_num_bits(exponent) > kMostExponentBits) return "an RSA key whose public exponent is too large";
    const int bits = EVP_PKEY_get_bits(key);
    return bits >= kLeastRsaBits ? "" : "an RSA key of only " + std::to_string(bits) + " bits";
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
