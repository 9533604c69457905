#pragma once

#include <openssl/params.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <etcdpp/base/assert.h>

namespace etcdpp::test {

/// A certificate for unit tests, with its key. A test that includes this links OpenSSL::Crypto.
class TestCertificate {
 public:
  struct Wish {
    /// The common names of the subject, in this order.
    std::vector<std::string> names{};
    /// As in openssl.cnf, such as {"subjectAltName", "DNS:a"}. There are no others, not even key identifiers.
    std::map<std::string, std::string> extensions{};
    std::string key = "P-256";  ///< a curve, "ED25519", or "bits" or "bits/exponent" of an RSA key
    std::string digest = "SHA256";
    long first_day = -1;  ///< counted from now
    long last_day = 30;
    long version = X509_VERSION_3;
  };

  /// Without an issuer, it signs itself.
  explicit TestCertificate(const Wish& wish, const TestCertificate* issuer = nullptr)
      : key_(make_key(wish.key), EVP_PKEY_free), x509_(X509_new(), X509_free) {
    static long serial = 0x1000;
    X509* const made = x509_.get();
    if (issuer == nullptr) issuer = this;
    X509_set_version(made, wish.version);
    ASN1_INTEGER_set(X509_get_serialNumber(made), ++serial);
    for (const std::string& name : wish.names) {
      X509_NAME_add_entry_by_NID(X509_get_subject_name(made), NID_commonName, V_ASN1_UTF8STRING,
                                 reinterpret_cast<const unsigned char*>(name.data()), static_cast<int>(name.size()), -1,
                                 0);
    }
    X509_set_issuer_name(made, X509_get_subject_name(issuer->x509_.get()));
    X509_gmtime_adj(X509_getm_notBefore(made), wish.first_day * 86400);
    X509_gmtime_adj(X509_getm_notAfter(made), wish.last_day * 86400);
    X509_set_pubkey(made, key_.get());
    for (const auto& [name, value] : wish.extensions) {
      X509_EXTENSION* const extension = X509V3_EXT_conf(nullptr, nullptr, name.c_str(), value.c_str());
      ETCDPP_ASSERT(extension != nullptr, "OpenSSL understands the extension");
      X509_add_ext(made, extension, -1);
      X509_EXTENSION_free(extension);
    }
    const EVP_MD* const digest =
        EVP_PKEY_is_a(issuer->key_.get(), "ED25519") ? nullptr : EVP_get_digestbyname(wish.digest.c_str());
    const int signed_bytes = X509_sign(made, issuer->key_.get(), digest);
    ETCDPP_ASSERT(signed_bytes > 0, "OpenSSL signs the certificate");
  }

  static TestCertificate authority(std::string name, const TestCertificate* issuer = nullptr) {
    return TestCertificate({{std::move(name)}, {{"basicConstraints", "critical,CA:TRUE"}}}, issuer);
  }
  TestCertificate issue_as(const Wish& wish) const { return TestCertificate(wish, this); }
  TestCertificate issue(std::string name, std::string hosts = "DNS:localhost,IP:127.0.0.1") const {
    return issue_as(Wish{{std::move(name)}, {{"subjectAltName", std::move(hosts)}}});
  }

  std::string pem() const {
    return text([this](BIO* out) { PEM_write_bio_X509(out, x509_.get()); });
  }
  std::string key_pem() const {
    return text([this](BIO* out) { PEM_write_bio_PrivateKey(out, key_.get(), nullptr, nullptr, 0, nullptr, nullptr); });
  }
  /// A revocation list in DER with one entry.
  std::string revoke(const TestCertificate& revoked) const {
    const std::shared_ptr<X509_CRL> list(X509_CRL_new(), X509_CRL_free);
    X509_CRL_set_version(list.get(), X509_CRL_VERSION_2);
    X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(x509_.get()));
    X509_CRL_set1_lastUpdate(list.get(), X509_get0_notBefore(x509_.get()));
    X509_REVOKED* const entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(revoked.x509_.get()));
    X509_REVOKED_set_revocationDate(entry, X509_getm_notBefore(x509_.get()));
    X509_CRL_add0_revoked(list.get(), entry);
    X509_CRL_sign(list.get(), key_.get(), EVP_sha256());
    return text([&list](BIO* out) { i2d_X509_CRL_bio(out, list.get()); });
  }

 private:
  static EVP_PKEY* make_key(const std::string& kind) {
    if (kind.starts_with("P-") || kind.starts_with("secp"))
      return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", kind.c_str());
    if (kind.starts_with("ED")) return EVP_PKEY_Q_keygen(nullptr, nullptr, kind.c_str());
    std::size_t bits = std::stoul(kind);
    std::size_t exponent = kind.contains('/') ? std::stoul(kind.substr(kind.find('/') + 1)) : 65537;
    const OSSL_PARAM numbers[] = {OSSL_PARAM_size_t("bits", &bits), OSSL_PARAM_size_t("e", &exponent), OSSL_PARAM_END};
    const std::shared_ptr<EVP_PKEY_CTX> maker(EVP_PKEY_CTX_new_from_name(nullptr, "RSA", nullptr), EVP_PKEY_CTX_free);
    EVP_PKEY* key = nullptr;
    EVP_PKEY_keygen_init(maker.get());
    EVP_PKEY_CTX_set_params(maker.get(), numbers);
    EVP_PKEY_generate(maker.get(), &key);
    return key;
  }
  template <typename Print>
  static std::string text(Print print) {
    const std::shared_ptr<BIO> out(BIO_new(BIO_s_mem()), BIO_free);
    print(out.get());
    char* data = nullptr;
    const long size = BIO_get_mem_data(out.get(), &data);
    return {data, static_cast<std::size_t>(size)};
  }

  std::shared_ptr<EVP_PKEY> key_;
  std::shared_ptr<X509> x509_;
};

/// A temporary folder for the files of certificates.
class CertificateFolder {
 public:
  CertificateFolder() : path_((std::filesystem::temp_directory_path() / "etcdpp-tls-XXXXXX").string()) {
    const char* const made = ::mkdtemp(path_.data());
    ETCDPP_ASSERT(made != nullptr, "a temporary folder can be made");
  }
  CertificateFolder(const CertificateFolder&) = delete;
  CertificateFolder& operator=(const CertificateFolder&) = delete;
  ~CertificateFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  std::string path(const std::string& name) const { return path_ + "/" + name; }
  /// Replaces the file in one step, and returns its path.
  std::string write(const std::string& name, const std::string& content) const {
    std::ofstream(path(name + ".new"), std::ios::binary) << content;
    std::filesystem::rename(path(name + ".new"), path(name));
    return path(name);
  }

 private:
  std::string path_;
};

}  // namespace etcdpp::test
