#include "tls_context.h"

#include <algorithm>
#include <string_view>

#include <etcdpp/net/errc.h>

#include "certificates/certificate.h"
#include "tls_stream.h"

namespace etcdpp::net {
namespace {

struct Suite {
  std::string_view go_name;
  std::string_view openssl_name;
  bool by_default;
};
/// In the order of preference. As in Go, the order in the settings does not count.
constexpr Suite kSuites[] = {
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256", true},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256", true},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384", true},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384", true},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305", true},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "ECDHE-ECDSA-CHACHA20-POLY1305", false},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305", true},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "ECDHE-RSA-CHACHA20-POLY1305", false},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA", true},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA", true},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA", true},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA", true},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256", false},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384", false},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA", false},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA", false},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256", false},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256", false},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256", false},
};
constexpr const char* kSuitesOfTls13 = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr const char* kGroups = "X25519:P-256:P-384:P-521";
constexpr const char* kSignatures =
    "ECDSA+SHA256:ECDSA+SHA384:ECDSA+SHA512:ed25519:rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:"
    "RSA+SHA256:RSA+SHA384:RSA+SHA512";
/// Clients refuse a longer list of names in the request for their certificate.
constexpr int kMaxBytesOfAuthorityNames = 16 * 1024;

/// The connection tells HTTP/2 from HTTP/1.1 by its first bytes, so the choice only informs the client.
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                    unsigned offered_size, void*) {
  static constexpr unsigned char kOurs[] = "\x02h2\x08http/1.1";
  unsigned char* common = nullptr;
  if (SSL_select_next_proto(&common, size, kOurs, sizeof kOurs - 1, offered, offered_size) != OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  }
  *chosen = common;
  return SSL_TLSEXT_ERR_OK;
}

using SecurityCheck = int (*)(const SSL*, const SSL_CTX*, int, int, int, void*, void*);

/// Whether our own chain is strong enough is for the other side to say: it may trust the leaf, or ignore an old root.
int check_security(const SSL* ssl, const SSL_CTX* context, int what, int bits, int id, void* other, void* usual) {
  if (what == SSL_SECOP_CA_MD || what == SSL_SECOP_CA_KEY) return 1;
  return reinterpret_cast<SecurityCheck>(usual)(ssl, context, what, bits, id, other, nullptr);
}

bool set_protocol(SSL_CTX* context, const TlsSettings& settings) {
  SSL_CTX_set_security_level(context, 1);
  SSL_CTX_set0_security_ex_data(context, reinterpret_cast<void*>(SSL_CTX_get_security_callback(context)));
  SSL_CTX_set_security_callback(context, check_security);
  SSL_CTX_clear_options(context, ~std::uint64_t{0});
  // A resumed session would not be verified again, so it would outlive its certificate and its CA.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA |
                                   SSL_OP_ENABLE_MIDDLEBOX_COMPAT | SSL_OP_LEGACY_SERVER_CONNECT);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_AUTO_RETRY | SSL_MODE_NO_AUTO_CHAIN);
  // Otherwise, the header and the body of each record would take a system call each.
  SSL_CTX_set_read_ahead(context, 1);
  const std::string suites = cipher_list(settings.cipher_suites).usable;
  const bool with_12 = settings.min_version == TlsVersion::k12 && !suites.empty();
  const bool with_13 = settings.max_version == TlsVersion::k13;
  return SSL_CTX_set_min_proto_version(context, with_12 ? TLS1_2_VERSION : TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_max_proto_version(context, with_13 ? TLS1_3_VERSION : TLS1_2_VERSION) == 1 &&
         (!with_12 || SSL_CTX_set_cipher_list(context, suites.c_str()) == 1) &&
         SSL_CTX_set_ciphersuites(context, kSuitesOfTls13) == 1 && SSL_CTX_set1_groups_list(context, kGroups) == 1 &&
         SSL_CTX_set1_sigalgs_list(context, kSignatures) == 1 &&
         SSL_CTX_set1_client_sigalgs_list(context, kSignatures) == 1;
}

bool set_identity(SSL_CTX* context, const Identity& identity) {
  if (SSL_CTX_use_certificate(context, x509_of(identity.chain[0])) != 1 ||
      SSL_CTX_use_PrivateKey(context, identity.key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    return false;
  }
  return std::all_of(
      identity.presented.begin() + 1, identity.presented.end(),
      [context](const OwnedX509& intermediate) { return SSL_CTX_add1_chain_cert(context, intermediate.get()) == 1; });
}

/// A client that has several certificates chooses by these names.
bool name_authorities(SSL_CTX* context, const Certificates& trusted) {
  int bytes = 0;
  for (const Certificate& one : trusted) bytes += i2d_X509_NAME(X509_get_subject_name(x509_of(one)), nullptr) + 2;
  if (bytes > kMaxBytesOfAuthorityNames) return true;
  return std::ranges::all_of(
      trusted, [context](const Certificate& one) { return SSL_CTX_add_client_CA(context, x509_of(one)) == 1; });
}

}  // namespace

CipherList cipher_list(const std::vector<std::string>& names) {
  CipherList list;
  for (const Suite& suite : kSuites) {
    if (names.empty() ? !suite.by_default : std::ranges::count(names, suite.go_name) == 0) continue;
    list.usable.append(list.usable.empty() ? "" : ":").append(suite.openssl_name);
  }
  for (const std::string& name : names) {
    const bool of_tls13 = !name.contains("_WITH_");
    if (!of_tls13 && std::ranges::count(kSuites, name, &Suite::go_name) == 0) list.lacking.push_back(name);
  }
  return list;
}

base::Result<std::shared_ptr<SSL_CTX>> make_context(const Credentials& credentials, CertificateRole role) {
  const TlsSettings& settings = *credentials.settings;
  const bool listens = role == CertificateRole::kServer;
  const Identity* const identity = credentials.identity(role);
  OwnedContext context(SSL_CTX_new(listens ? TLS_server_method() : TLS_client_method()));
  if (!context || !set_protocol(context.get(), settings) || (identity && !set_identity(context.get(), *identity)) ||
      (listens && credentials.trusted && !name_authorities(context.get(), *credentials.trusted))) {
    return base::Error(Errc::kBadTlsSettings, "OpenSSL refuses them, or " + credentials.certificate_file(role).name() +
                                                  ": " + take_openssl_error());
  }
  if (listens) SSL_CTX_set_alpn_select_cb(context.get(), choose_protocol, nullptr);
  const bool verifies = !listens || settings.demand_certificate || settings.trusted.given();
  SSL_CTX_set_verify(context.get(), verifies ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE,
                     nullptr);
  TlsStream::prepare(context.get());
  return std::shared_ptr<SSL_CTX>(std::move(context));
}

}  // namespace etcdpp::net
