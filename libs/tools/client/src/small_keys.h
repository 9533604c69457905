#pragma once

#include <string>

namespace etcdpp::client {

/// Lets gRPC present these certificates (PEM) even if one has an RSA key of fewer than 2,048 bits. Go presents such a
/// key, but OpenSSL refuses to load it, and gRPC has no setting for that.
///
/// So if there is such a key, all later contexts of OpenSSL in this process may load keys of their own from 1,024 bits
/// on. What they accept from the other side stays the same. Threads: any.
void allow_small_keys_of(const std::string& certificates);

}  // namespace etcdpp::client
