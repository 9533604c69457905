#pragma once

#include <openssl/types.h>

#include <memory>

#include <etcdpp/base/result.h>
#include <etcdpp/keys/pem.h>

namespace etcdpp::keys {

/// A key for TLS or for tokens. The functions below take every key that Go takes. Only the context of their errors
/// matters: it says what is wrong, without the path, and is safe to print. Threads: any.
using Key = std::shared_ptr<EVP_PKEY>;

/// Whether the type is "PRIVATE KEY", alone or after any other words.
bool is_private_key(const PemBlock& block);

/// The key in the first block of such a type, or else in the first block. It may be in PKCS #1, PKCS #8 or SEC 1,
/// whatever the type says. As in Go, only the secret numbers count: a public part or attributes beside them are
/// ignored, and the numbers that speed RSA up may be absent.
base::Result<Key> read_private_key(const PemText& text);

/// The first public key: a SubjectPublicKeyInfo, that of a certificate, or one in PKCS #1, whatever the type says.
base::Result<Key> read_public_key(const PemText& text);

}  // namespace etcdpp::keys
