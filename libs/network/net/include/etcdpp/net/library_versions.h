#pragma once

#include <string>

namespace etcdpp::net {

/// The version of the OpenSSL that this process uses, such as "3.0.19".
std::string tls_library_version();

/// The version of the nghttp2 that this process uses, such as "1.52.0".
std::string http2_library_version();

}  // namespace etcdpp::net
