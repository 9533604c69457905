#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <etcdpp/base/bytes.h>
#include <etcdpp/base/result.h>

namespace etcdpp::packing {

/// The primitives of age, from OpenSSL. Errors: kLibrary.

inline constexpr std::size_t kKeySize = 32;
inline constexpr std::size_t kTagSize = 16;

base::Result<base::Bytes> secret_random(std::size_t size);
base::Result<base::Bytes> hmac_sha256(base::BytesView key, base::BytesView text);
/// The first kKeySize bytes of HKDF-SHA-256 (RFC 5869).
base::Result<base::Bytes> derive_key(base::BytesView secret, base::BytesView salt, base::BytesView label);
/// Compares in constant time.
bool are_equal_secrets(base::BytesView a, base::BytesView b);

base::Result<base::Bytes> public_key_of(base::BytesView secret_key);
/// X25519 (RFC 7748). The result is empty if the public key is one of the few that give everybody the same secret.
std::optional<base::Bytes> shared_secret(base::BytesView secret_key, base::BytesView public_key);

/// The nonce of ChaCha20-Poly1305 for a chunk of a stream. A key that is used only once gets the default.
struct ChunkNonce {
  std::uint64_t number = 0;
  bool last = false;
};
/// Replaces `sealed` with the encrypted bytes and their tag.
base::Result<> seal(base::BytesView key, ChunkNonce nonce, base::BytesView plain, base::Bytes& sealed);
/// The reverse. It returns false if the bytes were not sealed with this key and this nonce.
bool unseal(base::BytesView key, ChunkNonce nonce, base::BytesView sealed, base::Bytes& plain);

}  // namespace etcdpp::packing
