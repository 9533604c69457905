#include "ciphers.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <memory>
#include <string>

#include <etcdpp/packing/errc.h>

namespace etcdpp::packing {
namespace {

using OpenSslKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using OpenSslCipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* input(base::BytesView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* output(base::Bytes& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

base::Error openssl_lacks(const std::string& what) {
  ERR_clear_error();
  return {Errc::kLibrary, "OpenSSL does not provide " + what};
}

OpenSslKey secret_x25519(base::BytesView key) {
  return {EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, input(key), key.size()), EVP_PKEY_free};
}

/// Encrypts or decrypts `from` into `to`. The result is null after a failure.
OpenSslCipher run_chacha(bool encrypt, base::BytesView key, ChunkNonce nonce, base::BytesView from, base::Bytes& to) {
  std::array<char, 12> packed{};
  base::put_be64(packed.data() + 3, nonce.number);
  packed.back() = nonce.last ? 1 : 0;
  OpenSslCipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0;
  if (!cipher ||
      EVP_CipherInit_ex(cipher.get(), EVP_chacha20_poly1305(), nullptr, input(key),
                        input({packed.data(), packed.size()}), encrypt ? 1 : 0) != 1 ||
      (!from.empty() &&
       EVP_CipherUpdate(cipher.get(), output(to), &written, input(from), static_cast<int>(from.size())) != 1))
    cipher.reset();
  return cipher;
}

bool end_chacha(const OpenSslCipher& cipher) {
  unsigned char nothing = 0;
  int written = 0;
  return EVP_CipherFinal_ex(cipher.get(), &nothing, &written) == 1;
}

}  // namespace

base::Result<base::Bytes> secret_random(std::size_t size) {
  base::Bytes bytes(size, '\0');
  if (RAND_priv_bytes(output(bytes), static_cast<int>(size)) != 1) return openssl_lacks("random bytes");
  return bytes;
}

base::Result<base::Bytes> hmac_sha256(base::BytesView key, base::BytesView text) {
  base::Bytes mac(kKeySize, '\0');
  if (HMAC(EVP_sha256(), key.empty() ? "" : key.data(), static_cast<int>(key.size()), input(text), text.size(),
           output(mac), nullptr) == nullptr)
    return openssl_lacks("HMAC-SHA-256");
  return mac;
}

base::Result<base::Bytes> derive_key(base::BytesView secret, base::BytesView salt, base::BytesView label) {
  ETCDPP_ASSIGN(const base::Bytes extracted, hmac_sha256(salt, secret));
  return hmac_sha256(extracted, base::Bytes(label) + '\1');
}

bool are_equal_secrets(base::BytesView a, base::BytesView b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

base::Result<base::Bytes> public_key_of(base::BytesView secret_key) {
  const OpenSslKey key = secret_x25519(secret_key);
  base::Bytes bytes(kKeySize, '\0');
  std::size_t size = bytes.size();
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), output(bytes), &size) != 1) return openssl_lacks("X25519");
  return bytes;
}

std::optional<base::Bytes> shared_secret(base::BytesView secret_key, base::BytesView public_key) {
  const OpenSslKey own = secret_x25519(secret_key);
  const OpenSslKey other(EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, input(public_key), public_key.size()),
                         EVP_PKEY_free);
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(
      own ? EVP_PKEY_CTX_new(own.get(), nullptr) : nullptr, EVP_PKEY_CTX_free);
  base::Bytes secret(kKeySize, '\0');
  std::size_t size = secret.size();
  // OpenSSL refuses a result that has only zeros.
  if (context && other && EVP_PKEY_derive_init(context.get()) == 1 &&
      EVP_PKEY_derive_set_peer(context.get(), other.get()) == 1 &&
      EVP_PKEY_derive(context.get(), output(secret), &size) == 1)
    return secret;
  ERR_clear_error();
  return std::nullopt;
}

base::Result<> seal(base::BytesView key, ChunkNonce nonce, base::BytesView plain, base::Bytes& sealed) {
  sealed.resize(plain.size() + kTagSize);
  const OpenSslCipher cipher = run_chacha(true, key, nonce, plain, sealed);
  if (!cipher || !end_chacha(cipher) ||
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kTagSize, sealed.data() + plain.size()) != 1)
    return openssl_lacks("ChaCha20-Poly1305");
  return {};
}

bool unseal(base::BytesView key, ChunkNonce nonce, base::BytesView sealed, base::Bytes& plain) {
  if (sealed.size() < kTagSize) return false;
  plain.resize(sealed.size() - kTagSize);
  base::Bytes tag(sealed.substr(plain.size()));
  const OpenSslCipher cipher = run_chacha(false, key, nonce, sealed.substr(0, plain.size()), plain);
  if (cipher && EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kTagSize, tag.data()) == 1 &&
      end_chacha(cipher))
    return true;
  ERR_clear_error();
  return false;
}

}  // namespace etcdpp::packing
