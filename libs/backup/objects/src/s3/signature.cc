#include "signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <etcdpp/base/base64.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/base/rfc3339.h>

namespace etcdpp::objects {
namespace {

/// After a failure of OpenSSL, these two are empty, and the server refuses the signature.
base::Bytes digest_of(const EVP_MD* kind, base::BytesView bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest, &size, kind, nullptr) != 1) return {};
  return {reinterpret_cast<const char*>(digest), size};
}

base::Bytes mac_of(base::BytesView key, base::BytesView text) {
  unsigned char mac[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
           text.size(), mac, &size) == nullptr)
    return {};
  return {reinterpret_cast<const char*>(mac), size};
}

std::string sha256_text(base::BytesView bytes) {
  return base::hex(digest_of(EVP_sha256(), bytes));
}

/// "20130524T000000Z".
std::string compact_time(std::int64_t wall_milliseconds) {
  std::string time = base::rfc3339(wall_milliseconds);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return time.substr(0, time.find('.')) + 'Z';
}

}  // namespace

void sign(const Signable& request, const Credentials& credentials, const std::string& region,
          std::int64_t wall_milliseconds, Headers& headers) {
  const std::string time = compact_time(wall_milliseconds), day = time.substr(0, time.find('T'));
  const std::string body_hash = sha256_text(request.body);
  headers["x-amz-date"] = time;
  headers["x-amz-content-sha256"] = body_hash;
  if (!credentials.session_token.empty()) headers["x-amz-security-token"] = credentials.session_token;

  std::string canonical, names;
  for (const std::string_view line : {request.method, request.path, request.query}) canonical.append(line) += '\n';
  for (const auto& [name, value] : headers) {
    canonical += name + ':' + value + '\n';
    names += (names.empty() ? "" : ";") + name;
  }
  canonical += '\n' + names + '\n' + body_hash;

  const std::string scope = day + '/' + region + '/' + std::string(request.service) + "/aws4_request";
  const base::Bytes key =
      mac_of(mac_of(mac_of(mac_of("AWS4" + credentials.secret, day), region), request.service), "aws4_request");
  const base::Bytes signature = mac_of(key, "AWS4-HMAC-SHA256\n" + time + '\n' + scope + '\n' + sha256_text(canonical));
  headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.key_id + '/' + scope +
                             ", SignedHeaders=" + names + ", Signature=" + base::hex(signature);
}

std::string content_md5(std::string_view body) {
  return base::base64(digest_of(EVP_md5(), body));
}

}  // namespace etcdpp::objects
