#include <etcdpp/keys/keys.h>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include <etcdpp/keys/der.h>

namespace etcdpp::keys {
namespace {

template <typename Encode>
std::string encoded_by(Encode encode, const Key& key) {
  unsigned char* der = nullptr;
  const int size = encode(key.get(), &der);
  std::string bytes(der, der + size);
  OPENSSL_free(der);
  return bytes;
}

/// The encoded fields of the key's usual form.
std::vector<std::string> fields_of(const Key& key) {
  const std::string der = encoded_by(i2d_PrivateKey, key);
  std::vector<std::string> fields;
  bool sound = true;
  for (DerReader in = DerReader(der, sound).enter(Tag::kSequence); in.more();) fields.emplace_back(in.any().encoded);
  return fields;
}

PemText one_block(const std::string& type, const std::string& der) {
  return {{{type, der}}, {}};
}

bool is_read_as(const Key& key, const std::string& fields) {
  const auto read = read_private_key(one_block("ANY PRIVATE KEY", der_element(Tag::kSequence, fields)));
  return read && EVP_PKEY_eq(read->get(), key.get()) == 1;
}

TEST_CASE("keys: a key of Ed25519 may have its public part") {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
  const auto fields = fields_of(key);
  CHECK(is_read_as(key, "\x02\x01\x01" + fields[1] + fields[2] + der_element(Tag::kField1, std::string(33, '\0'))));
}

TEST_CASE("keys: of a key on a curve, only the secret number counts") {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
  const Key other(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free);
  const auto fields = fields_of(key);
  CHECK(is_read_as(key, fields[0] + fields[1] + fields[2] + fields_of(other)[3]));
  CHECK(is_read_as(key, fields[0] + der_element(Tag::kOctetString, '\0' + fields[1].substr(2)) + fields[2]));
  CHECK_FALSE(is_read_as(key, fields[0] + fields[1]));
}

TEST_CASE("keys: the numbers that speed RSA up are computed, and a public key may be in PKCS #1") {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{1024}), EVP_PKEY_free);
  const auto all = fields_of(key);
  const std::string der = der_element(Tag::kSequence, all[0] + all[1] + all[2] + all[3] + all[4] + all[5]);
  CHECK(fields_of(read_private_key(one_block("KEY", der)).value()) == all);
  for (const std::string& form : {encoded_by(i2d_PublicKey, key), encoded_by(i2d_PUBKEY, key)}) {
    CHECK(EVP_PKEY_eq(read_public_key(one_block("KEY", form)).value().get(), key.get()) == 1);
  }
  CHECK_FALSE(read_public_key(one_block("PUBLIC KEY", der)));
}

TEST_CASE("keys: an error tells why there is no key") {
  const auto why = [](const PemText& text) { return read_private_key(text).error().context; };
  CHECK(why(one_block("ENCRYPTED PRIVATE KEY", "x")).contains("encrypted"));
  CHECK(why(one_block("PRIVATE KEY", "")).contains("failed to parse private key"));
  CHECK(why(read_pem("-----BEGIN A-----\n")).ends_with("the block A in line 1 has no END"));
}

}  // namespace
}  // namespace etcdpp::keys
