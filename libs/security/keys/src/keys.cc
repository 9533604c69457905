// OpenSSL refuses some forms of private keys that Go takes, and believes a public part that Go ignores. So the secret
// numbers are put into the plainest form before OpenSSL sees them.
#include <etcdpp/keys/keys.h>

#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <etcdpp/keys/der.h>

namespace etcdpp::keys {
namespace {

constexpr std::string_view kRsaId = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01";
constexpr std::string_view kEcId = "\x2a\x86\x48\xce\x3d\x02\x01";
constexpr std::string_view kEd25519Id = "\x2b\x65\x70";
/// Far more than any key has. It bounds the time for arithmetic.
constexpr std::size_t kLargestKeyBytes = 64u << 10;

const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

Key owned_key(EVP_PKEY* key) {
  return key != nullptr ? Key(key, EVP_PKEY_free) : nullptr;
}

/// Calls one of OpenSSL's functions d2i_*.
template <typename Decode, typename... First>
auto* decoded(std::string_view der, Decode decode, First... first) {
  const unsigned char* at = unsigned_bytes(der);
  return decode(first..., nullptr, &at, static_cast<long>(der.size()));
}

std::string small_integer(char value) {
  return der_element(Tag::kInteger, {&value, 1});
}

using Number = std::unique_ptr<BIGNUM, decltype(&BN_clear_free)>;

Number number_of(std::string_view bytes) {
  return {BN_bin2bn(unsigned_bytes(bytes), static_cast<int>(bytes.size()), nullptr), BN_clear_free};
}

std::string encoded_number(const Number& number) {
  std::string bytes(static_cast<std::size_t>(BN_num_bits(number.get())) / 8 + 1, '\0');
  BN_bn2binpad(number.get(), reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  return der_element(Tag::kInteger, bytes);
}

/// The fields exponent1, exponent2 and coefficient of RFC 8017, A.1.2, or nothing.
std::string remainder_fields(const Number& exponent, const Number& p, const Number& q) {
  const std::unique_ptr<BN_CTX, decltype(&BN_CTX_free)> context(BN_CTX_new(), BN_CTX_free);
  const Number less(BN_new(), BN_clear_free), result(BN_new(), BN_clear_free);
  if (!exponent || !p || !q || !context || !less || !result) return {};
  std::string fields;
  for (const BIGNUM* prime : {p.get(), q.get()}) {
    if (BN_sub(less.get(), prime, BN_value_one()) != 1 ||
        BN_mod(result.get(), exponent.get(), less.get(), context.get()) != 1) {
      return {};
    }
    fields += encoded_number(result);
  }
  if (BN_mod_inverse(result.get(), q.get(), p.get(), context.get()) == nullptr) return {};
  return fields + encoded_number(result);
}

Key from_pkcs1(std::string_view der) {
  bool sound = true;
  DerReader key = DerReader(der, sound).enter(Tag::kSequence);
  key.integer();
  const DerElement modulus = key.element(Tag::kInteger), e = key.element(Tag::kInteger), d = key.element(Tag::kInteger);
  const DerElement p = key.element(Tag::kInteger), q = key.element(Tag::kInteger);
  if (!sound) return nullptr;
  while (key.is_at(Tag::kInteger)) key.any();
  const std::string_view more_primes = key.is_at(Tag::kSequence) ? key.any().encoded : "";
  std::string plain = small_integer(more_primes.empty() ? 0 : 1);
  for (const DerElement& field : {modulus, e, d, p, q}) plain += field.encoded;
  plain.append(remainder_fields(number_of(d.content), number_of(p.content), number_of(q.content))).append(more_primes);
  return owned_key(decoded(der_element(Tag::kSequence, plain), d2i_PrivateKey, EVP_PKEY_RSA));
}

/// `curve` is an encoded object identifier. If it is empty, the key must name its curve.
Key from_sec1(std::string_view der, std::string_view curve) {
  bool sound = true;
  DerReader key = DerReader(der, sound).enter(Tag::kSequence);
  key.require(key.integer() == 1);
  const std::string_view secret = key.content(Tag::kOctetString);
  if (curve.empty()) curve = key.enter(Tag::kGroup0).element(Tag::kObjectId).encoded;
  if (!sound) return nullptr;
  const std::string plain =
      small_integer(1) + der_element(Tag::kOctetString, secret) + der_element(Tag::kGroup0, curve);
  return owned_key(decoded(der_element(Tag::kSequence, plain), d2i_PrivateKey, EVP_PKEY_EC));
}

Key from_pkcs8(std::string_view der) {
  bool sound = true;
  DerReader key = DerReader(der, sound).enter(Tag::kSequence);
  key.integer();
  DerReader algorithm = key.enter(Tag::kSequence);
  const std::string_view id = algorithm.object_id();
  const std::string_view inner = key.content(Tag::kOctetString);
  if (id == kRsaId) return from_pkcs1(inner);
  if (id == kEcId) return from_sec1(inner, algorithm.is_at(Tag::kObjectId) ? algorithm.any().encoded : "");
  const std::string_view seed = key.within(inner).content(Tag::kOctetString);
  if (id != kEd25519Id || !sound) return nullptr;
  return owned_key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, unsigned_bytes(seed), seed.size()));
}

Key private_key_in(std::string_view der) {
  if (der.size() > kLargestKeyBytes) return nullptr;
  Key key = from_pkcs8(der);
  if (!key) key = from_pkcs1(der);
  if (!key) key = from_sec1(der, {});
  // Go refuses all others. The caller can tell why, or may have a use for them.
  if (!key) key = owned_key(decoded(der, d2i_AutoPrivateKey));
  ERR_clear_error();
  return key;
}

Key public_key_in(std::string_view der) {
  Key key = owned_key(decoded(der, d2i_PUBKEY));
  if (!key) {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(decoded(der, d2i_X509), X509_free);
    key = owned_key(certificate ? X509_get_pubkey(certificate.get()) : decoded(der, d2i_PublicKey, EVP_PKEY_RSA));
  }
  ERR_clear_error();
  return key;
}

base::Error no_key(std::string why) {
  return {std::make_error_code(std::errc::invalid_argument), std::move(why)};
}

}  // namespace

bool is_private_key(const PemBlock& block) {
  return block.type == "PRIVATE KEY" || block.type.ends_with(" PRIVATE KEY");
}

base::Result<Key> read_private_key(const PemText& text) {
  const auto block = std::ranges::find_if(text.blocks, is_private_key);
  if (block == text.blocks.end()) {
    if (Key key = text.blocks.empty() ? nullptr : private_key_in(text.blocks.front().der)) return key;
    return no_key("it has no complete PEM block with a private key" + text.hint());
  }
  if (Key key = private_key_in(block->der)) return key;
  if (block->encrypted || block->type.starts_with("ENCRYPTED ")) {
    return no_key("the key is encrypted").with_next_step("decrypt it with `openssl pkey`");
  }
  return no_key("tls: failed to parse private key: " + block->name() + " is not PKCS #1, PKCS #8 or SEC 1");
}

base::Result<Key> read_public_key(const PemText& text) {
  for (const PemBlock& block : text.blocks) {
    if (Key key = public_key_in(block.der)) return key;
  }
  return no_key("it has no public key and no certificate in PEM" + text.hint());
}

}  // namespace etcdpp::keys
