#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <openssl/ssl.h>

namespace etcdpp::bench {

/// The client's side of TLS for a load generator. After the handshake it only transforms bytes, and the caller does the
/// system calls, as it does without TLS. It does not verify the server.
class TlsSession {
 public:
  /// Makes the handshake on a blocking socket, and offers HTTP/2. Null if it fails.
  static std::unique_ptr<TlsSession> connect(int socket, const std::string& certificate, const std::string& key);

  /// Replaces plain bytes by the records to send.
  bool encrypt(std::string& bytes);
  /// Replaces received bytes by the plain bytes that they complete. These are valid until the next call.
  bool decrypt(std::string_view& bytes);

 private:
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_{nullptr, SSL_free};
  std::string plain_;
};

}  // namespace etcdpp::bench
