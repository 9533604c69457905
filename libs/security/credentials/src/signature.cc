#include "signature.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>

#include <etcdpp/credentials/errc.h>
#include <etcdpp/keys/keys.h>

namespace etcdpp::credentials {

struct Signature::Algorithm {
  enum Family { kHmac, kRsa, kRsaPss, kEcdsa, kEdDsa };
  std::string_view name;
  Family family;
  const char* digest;
  const char* key_type;  ///< as OpenSSL names it
  int curve_bits = 0;

  /// The size of each of the two numbers in a signature of ECDSA.
  int number_bytes() const { return (curve_bits + 7) / 8; }
};

namespace {

using Algorithm = Signature::Algorithm;

constexpr Algorithm kAlgorithms[] = {
    {"HS256", Algorithm::kHmac, "SHA256", nullptr},    {"HS384", Algorithm::kHmac, "SHA384", nullptr},
    {"HS512", Algorithm::kHmac, "SHA512", nullptr},    {"RS256", Algorithm::kRsa, "SHA256", "RSA"},
    {"RS384", Algorithm::kRsa, "SHA384", "RSA"},       {"RS512", Algorithm::kRsa, "SHA512", "RSA"},
    {"PS256", Algorithm::kRsaPss, "SHA256", "RSA"},    {"PS384", Algorithm::kRsaPss, "SHA384", "RSA"},
    {"PS512", Algorithm::kRsaPss, "SHA512", "RSA"},    {"ES256", Algorithm::kEcdsa, "SHA256", "EC", 256},
    {"ES384", Algorithm::kEcdsa, "SHA384", "EC", 384}, {"ES512", Algorithm::kEcdsa, "SHA512", "EC", 521},
    {"EdDSA", Algorithm::kEdDsa, nullptr, "ED25519"},
};

template <auto kFree>
struct Frees {
  void operator()(auto* object) const { kFree(object); }
};
template <typename T, auto kFree>
using Owned = std::unique_ptr<T, Frees<kFree>>;

/// Errors that stay in the queue of a thread would be taken for those of its next TLS call.
struct ClearsErrors {
  ~ClearsErrors() { ERR_clear_error(); }
};

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* room_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
base::Error bad_key(const std::string& reason) {
  return {Errc::kBadTokenOptions, "--auth-token: " + reason};
}

/// Reads the file of one option, and notes what that has beside its key and cannot be used.
base::Result<keys::Key> read_key(const std::string& option, std::string_view content,
                                 base::Result<keys::Key> (*read)(const keys::PemText&),
                                 std::vector<std::string>& skipped) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  const keys::PemText text = keys::read_pem(content);
  auto key = read(text);
  if (!key) return bad_key("the file of " + option + ": " + key.error().details());
  const std::string file = option + ": ";
  for (const std::string& broken : text.broken) skipped.push_back(file + broken);
  const auto is_key = [](const keys::PemBlock& block) { return block.type.ends_with(" KEY"); };
  if (std::ranges::count_if(text.blocks, is_key) > 1) skipped.push_back(file + "only one of its keys is used");
  return key;
}

/// Prepares `context` for signing or verifying. As in Go, PSS signs with a salt as long as the hash, and accepts any.
bool prepare(EVP_MD_CTX* context, const Algorithm& algorithm, EVP_PKEY* key, bool signing) {
  const auto init = signing ? EVP_DigestSignInit_ex : EVP_DigestVerifyInit_ex;
  EVP_PKEY_CTX* settings = nullptr;
  if (!context || init(context, &settings, algorithm.digest, nullptr, nullptr, key, nullptr) != 1) return false;
  return algorithm.family != Algorithm::kRsaPss ||
         (EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) == 1 &&
          EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, signing ? RSA_PSS_SALTLEN_DIGEST : RSA_PSS_SALTLEN_AUTO) == 1);
}

/// A token has the numbers r and s of ECDSA at a fixed width, and OpenSSL has them in DER. Both conversions return
/// nothing for a malformed signature.
std::string fixed_width_of(std::string_view der, int width) {
  const unsigned char* at = bytes_of(der);
  const Owned<ECDSA_SIG, ECDSA_SIG_free> numbers(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size())));
  std::string fixed(2 * static_cast<std::size_t>(width), '\0');
  const bool fits = numbers && BN_bn2binpad(ECDSA_SIG_get0_r(numbers.get()), room_of(fixed), width) == width &&
                    BN_bn2binpad(ECDSA_SIG_get0_s(numbers.get()), room_of(fixed) + width, width) == width;
  return fits ? fixed : std::string();
}

std::string der_of(std::string_view fixed, int width) {
  if (fixed.size() != 2 * static_cast<std::size_t>(width)) return {};
  const Owned<ECDSA_SIG, ECDSA_SIG_free> numbers(ECDSA_SIG_new());
  Owned<BIGNUM, BN_free> r(BN_bin2bn(bytes_of(fixed), width, nullptr));
  Owned<BIGNUM, BN_free> s(BN_bin2bn(bytes_of(fixed) + width, width, nullptr));
  if (!numbers || !r || !s) return {};
  ECDSA_SIG_set0(numbers.get(), r.release(), s.release());
  std::string der(static_cast<std::size_t>(std::max(i2d_ECDSA_SIG(numbers.get(), nullptr), 0)), '\0');
  unsigned char* at = room_of(der);
  if (!der.empty()) i2d_ECDSA_SIG(numbers.get(), &at);
  return der;
}

}  // namespace

std::string hmac(const char* digest, std::string_view key, std::string_view message) {
  std::string mac(EVP_MAX_MD_SIZE, '\0');
  std::size_t size = 0;
  const bool made = EVP_Q_mac(nullptr, "HMAC", nullptr, digest, nullptr, key.data(), key.size(), bytes_of(message),
                              message.size(), room_of(mac), mac.size(), &size) != nullptr;
  mac.resize(made ? size : 0);
  return mac;
}

base::Result<Signature> Signature::create(std::string_view method, std::string_view public_key,
                                          std::string_view private_key) {
  const ClearsErrors clears;
  const std::string name(method);
  const auto* const algorithm = std::ranges::find(kAlgorithms, method, &Algorithm::name);
  if (algorithm == std::end(kAlgorithms)) {
    std::string all;
    for (const Algorithm& known : kAlgorithms) all.append(" ").append(known.name);
    return bad_key("sign-method=" + name + " is none of" + all);
  }
  Signature signature(*algorithm);
  signature.can_sign_ = !private_key.empty();
  if (algorithm->family == Algorithm::kHmac) {
    if (private_key.empty()) return bad_key(name + " needs priv-key=FILE, and the secret in that file");
    signature.secret_ = private_key;
    return signature;
  }
  if (!public_key.empty()) {
    ETCDPP_ASSIGN(signature.key_, read_key("pub-key", public_key, keys::read_public_key, signature.skipped_));
  }
  if (!private_key.empty()) {
    ETCDPP_ASSIGN(keys::Key key, read_key("priv-key", private_key, keys::read_private_key, signature.skipped_));
    if (signature.key_ && EVP_PKEY_eq(signature.key_.get(), key.get()) != 1)
      return bad_key("pub-key and priv-key do not belong together");
    signature.key_ = std::move(key);
  }
  if (!signature.key_) return bad_key(name + " needs priv-key=FILE, or pub-key=FILE to verify only");
  if (EVP_PKEY_is_a(signature.key_.get(), algorithm->key_type) != 1)
    return bad_key(name + " needs a key of the type " + algorithm->key_type);
  if (algorithm->curve_bits != 0 && EVP_PKEY_get_bits(signature.key_.get()) != algorithm->curve_bits)
    return bad_key(name + " needs a key on the curve P-" + std::to_string(algorithm->curve_bits));
  return signature;
}

std::string_view Signature::method() const {
  return algorithm_->name;
}

base::Result<std::string> Signature::sign(std::string_view message) const {
  if (!can_sign_) return base::Error(Errc::kVerifyOnly);
  const ClearsErrors clears;
  std::string made;
  if (algorithm_->family == Algorithm::kHmac) {
    made = hmac(algorithm_->digest, secret_, message);
  } else {
    const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    made.resize(static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())));
    std::size_t size = made.size();
    const bool done = prepare(context.get(), *algorithm_, key_.get(), true) &&
                      EVP_DigestSign(context.get(), room_of(made), &size, bytes_of(message), message.size()) == 1;
    made.resize(done ? size : 0);
    if (algorithm_->family == Algorithm::kEcdsa) made = fixed_width_of(made, algorithm_->number_bytes());
  }
  if (made.empty()) return base::Error(Errc::kCannotSign);
  return made;
}

bool Signature::verify(std::string_view message, std::string_view signature) const {
  const ClearsErrors clears;
  if (algorithm_->family == Algorithm::kHmac) {
    const std::string right = hmac(algorithm_->digest, secret_, message);
    return !right.empty() && right.size() == signature.size() &&
           CRYPTO_memcmp(right.data(), signature.data(), right.size()) == 0;
  }
  const std::string given =
      algorithm_->family == Algorithm::kEcdsa ? der_of(signature, algorithm_->number_bytes()) : std::string(signature);
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  return !given.empty() && prepare(context.get(), *algorithm_, key_.get(), false) &&
         EVP_DigestVerify(context.get(), bytes_of(given), given.size(), bytes_of(message), message.size()) == 1;
}

}  // namespace etcdpp::credentials
