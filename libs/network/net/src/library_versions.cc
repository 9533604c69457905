#include <etcdpp/net/library_versions.h>

#include <nghttp2/nghttp2.h>
#include <openssl/crypto.h>

namespace etcdpp::net {

std::string tls_library_version() {
  return OpenSSL_version(OPENSSL_VERSION_STRING);
}

std::string http2_library_version() {
  return nghttp2_version(0)->version_str;
}

}  // namespace etcdpp::net
