#include "small_keys.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <atomic>
#include <memory>

namespace etcdpp::client {
namespace {

constexpr int kStrengthOfRsa1024 = 80;
constexpr int kStrengthOfRsa2048 = 112;

std::atomic<decltype(SSL_CTX_get_security_callback(nullptr))> usual_policy;

int tolerant_policy(const SSL* ssl, const SSL_CTX* context, int question, int strength, int kind, void* subject,
                    void* data) {
  const bool own_key = question == SSL_SECOP_EE_KEY || question == SSL_SECOP_CA_KEY;
  if (own_key && strength >= kStrengthOfRsa1024) return 1;
  return usual_policy.load()(ssl, context, question, strength, kind, subject, data);
}

void on_new_context(void* made, void* /*value*/, CRYPTO_EX_DATA* /*all*/, int /*index*/, long /*number*/,
                    void* /*pointer*/) {
  auto* const context = static_cast<SSL_CTX*>(made);
  usual_policy = SSL_CTX_get_security_callback(context);
  SSL_CTX_set_security_callback(context, tolerant_policy);
}

bool has_small_key(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(pem.c_str(), -1), BIO_free);
  bool found = false;
  while (X509* const certificate = PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr)) {
    const EVP_PKEY* const key = X509_get0_pubkey(certificate);
    found = found || (key != nullptr && EVP_PKEY_get_security_bits(key) < kStrengthOfRsa2048);
    X509_free(certificate);
  }
  ERR_clear_error();
  return found;
}

}  // namespace

void allow_small_keys_of(const std::string& certificates) {
  if (!has_small_key(certificates)) return;
  [[maybe_unused]] static const int kHook = SSL_CTX_get_ex_new_index(0, nullptr, on_new_context, nullptr, nullptr);
}

}  // namespace etcdpp::client
