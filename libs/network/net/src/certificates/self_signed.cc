#include <etcdpp/net/certificates.h>

#include <openssl/bn.h>
#include <openssl/pem.h>

#include <algorithm>

#include <etcdpp/net/errc.h>

#include "host_names.h"
#include "openssl.h"

namespace etcdpp::net {
namespace {

/// A certificate cannot name a year after 9999.
constexpr std::uint64_t kMaxYears = 7000;

bool add_named_extension(X509* x509, int id, const char* value) {
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(X509V3_EXT_conf_nid(nullptr, nullptr, id, value));
  return extension && X509_add_ext(x509, extension.get(), -1) == 1;
}

bool add_host_names(X509* x509, const std::vector<std::string>& hosts) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(GENERAL_NAMES_new());
  if (!names) return false;
  for (const std::string& host : hosts) {
    const auto address = canonical_address(host);
    GENERAL_NAME* const name =
        a2i_GENERAL_NAME(nullptr, nullptr, nullptr, address ? GEN_IPADD : GEN_DNS, address.value_or(host).c_str(), 0);
    if (name == nullptr || sk_GENERAL_NAME_push(names.get(), name) <= 0) return false;
  }
  return hosts.empty() || X509_add1_ext_i2d(x509, NID_subject_alt_name, names.get(), 0, X509V3_ADD_DEFAULT) == 1;
}

bool fill_self_signed(X509* x509, EVP_PKEY* key, const std::vector<std::string>& hosts, int days) {
  const Owned<BIGNUM, BN_free> serial(BN_new());
  X509_NAME* const name = X509_get_subject_name(x509);
  const auto* const organisation = reinterpret_cast<const unsigned char*>("etcd");
  return serial && BN_rand(serial.get(), 128, BN_RAND_TOP_ANY, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(x509)) != nullptr &&
         X509_set_version(x509, X509_VERSION_3) == 1 &&
         X509_NAME_add_entry_by_NID(name, NID_organizationName, MBSTRING_ASC, organisation, -1, -1, 0) == 1 &&
         X509_set_issuer_name(x509, name) == 1 && X509_gmtime_adj(X509_getm_notBefore(x509), 0) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(x509), days, 0, nullptr) != nullptr && X509_set_pubkey(x509, key) == 1 &&
         add_named_extension(x509, NID_key_usage, "critical,digitalSignature,keyEncipherment,cRLSign") &&
         add_named_extension(x509, NID_ext_key_usage, "serverAuth,clientAuth") &&
         add_named_extension(x509, NID_basic_constraints, "critical,CA:TRUE") && add_host_names(x509, hosts) &&
         X509_sign(x509, key, EVP_sha512()) > 0;
}

}  // namespace

base::Result<KeyPair> make_self_signed(const std::vector<std::string>& hosts, std::uint64_t years) {
  const OwnedKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-521"));
  const OwnedX509 x509(X509_new());
  if (!key || !x509 ||
      !fill_self_signed(x509.get(), key.get(), hosts, static_cast<int>(std::min(years, kMaxYears) * 365))) {
    return base::Error(Errc::kBadTlsSettings, "no certificate could be made: " + take_openssl_error());
  }
  KeyPair pair;
  pair.certificate = printed_by([&](BIO* out) { PEM_write_bio_X509(out, x509.get()); });
  pair.key = printed_by(
      [&](BIO* out) { PEM_write_bio_PrivateKey_traditional(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
  return pair;
}

}  // namespace etcdpp::net
