#include <etcdpp/credentials/jwt.h>

#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

#include <etcdpp/base/base64.h>
#include <etcdpp/credentials/errc.h>

#include "signature.h"

namespace etcdpp::credentials {

namespace {

constexpr std::int64_t kNow = 1'800'000'000;
constexpr base::Duration kTtl = std::chrono::seconds(60);

struct Pems {
  std::string public_key, private_key;
};

Pems pems_of(EVP_PKEY* key) {
  const auto text = [](auto write) {
    BIO* const out = BIO_new(BIO_s_mem());
    write(out);
    char* bytes = nullptr;
    const auto size = static_cast<std::size_t>(BIO_get_mem_data(out, &bytes));
    std::string pem(bytes, size);
    BIO_free(out);
    return pem;
  };
  Pems pems{text([&](BIO* out) { PEM_write_bio_PUBKEY(out, key); }),
            text([&](BIO* out) { PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr); })};
  EVP_PKEY_free(key);
  return pems;
}

Pems pems_for(std::string_view method) {
  static const Pems rsa = pems_of(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048}));
  if (method.starts_with("HS")) return {"", "a secret\n"};
  if (method == "EdDSA") return pems_of(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  if (!method.starts_with("ES")) return rsa;
  const char* const curve = method == "ES256" ? "P-256" : method == "ES384" ? "P-384" : "P-521";
  return pems_of(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve));
}

std::string part(std::string_view bytes) {
  std::string text = base::base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::string hs256(std::string_view secret, std::string_view claims, std::string_view header = R"({"alg":"HS256"})") {
  const std::string text = part(header) + '.' + part(claims);
  return text + '.' + part(hmac("SHA256", secret, text));
}

}  // namespace

TEST_CASE("jwt: each of etcd's algorithms signs, and verifies with the public key alone") {
  for (const std::string method : {"HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512",
                                   "ES256", "ES384", "ES512", "EdDSA"}) {
    CAPTURE(method);
    const Pems pems = pems_for(method);
    const bool shared = pems.public_key.empty();
    const auto signer = *Jwt::create(method, pems.public_key, pems.private_key, kTtl);
    const auto verifier = *Jwt::create(method, pems.public_key, shared ? pems.private_key : "", kTtl);
    const Claims claims{"a\"nn", 7};
    const std::string token = *signer->sign(claims, kNow);
    CHECK(verifier->verify(token, kNow + 59) == claims);
    CHECK_FALSE(verifier->verify(token, kNow + 60));
    const std::string other = *signer->sign({"root", 7}, kNow);
    CHECK_FALSE(verifier->verify(other.substr(0, other.rfind('.')) + token.substr(token.rfind('.')), kNow));
    CHECK_FALSE(verifier->verify(token.substr(0, token.size() - 4), kNow));
    CHECK_FALSE(verifier->verify(token + "=", kNow));
    if (!shared) CHECK(verifier->sign(claims, kNow).error().code == Errc::kVerifyOnly);
  }
}

TEST_CASE("jwt: alg none and a swapped algorithm are refused") {
  const std::string claims = R"({"username":"root","revision":1})";
  const Pems pems = pems_for("RS256");
  const auto rsa = *Jwt::create("RS256", pems.public_key, pems.private_key, kTtl);
  const auto secret = *Jwt::create("HS256", "", "key", kTtl);
  const std::string unsigned_token = part(R"({"alg":"none"})") + '.' + part(claims) + '.';
  CHECK_FALSE(rsa->verify(unsigned_token, kNow));
  CHECK_FALSE(secret->verify(unsigned_token, kNow));
  CHECK_FALSE(rsa->verify(hs256(pems.public_key, claims), kNow));
  CHECK_FALSE(rsa->verify(*(*Jwt::create("PS256", "", pems.private_key, kTtl))->sign({"root", 1}, kNow), kNow));
  CHECK(secret->verify(hs256("key", claims), kNow));
  for (const char* header : {R"({"alg":"none"})", R"({"alg":"HS512"})", R"({"alg":1})", "{}", "[]"})
    CHECK_FALSE(secret->verify(hs256("key", claims, header), kNow));
  CHECK_FALSE(Jwt::create("none", "", "key", kTtl));
}

TEST_CASE("jwt: claims are read as etcd reads them") {
  const auto jwt = *Jwt::create("HS256", "", "key", kTtl);
  const auto verdict = [&](const std::string& claims) { return jwt->verify(hs256("key", claims), kNow); };
  CHECK(verdict(R"({"username":"a","revision":2.9})") == Claims{"a", 2});
  CHECK(verdict(R"({"username":"a","revision":2,"exp":0,"nbf":1800000000})"));
  for (const std::string time : {R"("nbf":1800000001)", R"("exp":1800000000.5)", R"("exp":"1")", R"("exp":null)"})
    CHECK_FALSE(verdict(R"({"username":"a","revision":2,)" + time + "}"));
  for (const char* claims : {R"({"revision":2})", R"({"username":"a"})", R"({"username":1,"revision":2})",
                             R"({"username":"a","revision":"2"})", R"({"username":"a","revision":-1})",
                             R"({"username":"a","revision":1e30})", "[]", "", "{"})
    CHECK_FALSE(verdict(claims));
}

TEST_CASE("jwt: a verdict is recalled, and forged tokens do not push it out") {
  const auto jwt = *Jwt::create("HS256", "", "key", kTtl);
  const std::string token = *jwt->sign({"ann", 3}, kNow);
  std::optional<Claims> claims;
  CHECK_FALSE(jwt->recall(token, kNow, claims));
  CHECK(jwt->verify(token, kNow));
  for (int i = 0; i < 2000; ++i) jwt->verify(std::to_string(i) + std::string(5000, 'x'), kNow);
  CHECK(jwt->recall(token, kNow, claims));
  CHECK(claims == Claims{"ann", 3});
  CHECK(jwt->recall(token, kNow + 60, claims));
  CHECK_FALSE(claims);
}

TEST_CASE("jwt: keys that cannot work are refused with the reason") {
  const auto reason = [](const char* method, const std::string& public_key, const std::string& private_key) {
    const auto jwt = Jwt::create(method, public_key, private_key, kTtl);
    return jwt ? std::string() : jwt.error().message();
  };
  const Pems one = pems_for("ES256"), other = pems_for("ES256");
  CHECK(reason("ES256", other.public_key, one.private_key).contains("do not belong together"));
  CHECK(reason("ES384", "", one.private_key).contains("P-384"));
  CHECK(reason("RS256", "", one.private_key).contains("type RSA"));
  CHECK(reason("ES256", "", "").contains("needs priv-key"));
  CHECK(reason("HS256", "public", "").contains("needs priv-key"));
  CHECK(reason("ES256", "text", "").contains("no public key"));
  CHECK(reason("ES256", "", one.public_key).contains("no complete PEM block with a private key"));
}

TEST_CASE("jwt: key files are read as those of TLS are, and what is passed over is told") {
  Pems pems = pems_for("ES256");
  for (std::string* pem : {&pems.public_key, &pems.private_key}) pem->insert(pem->find("-----END"), "\n");
  CHECK((*Jwt::create("ES256", pems.public_key, "\xef\xbb\xbf" + pems.private_key, kTtl))->skipped().empty());
  const std::string two = pems.public_key + pems_for("ES256").public_key;
  CHECK((*Jwt::create("ES256", two, pems.private_key + "-----BEGIN A-----", kTtl))->skipped().size() == 2);
}

}  // namespace etcdpp::credentials
