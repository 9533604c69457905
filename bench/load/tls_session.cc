#include "tls_session.h"

#include <array>

namespace etcdpp::bench {

std::unique_ptr<TlsSession> TlsSession::connect(int socket, const std::string& certificate, const std::string& key) {
  constexpr std::array<unsigned char, 3> kHttp2{2, 'h', '2'};
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (SSL_CTX_use_certificate_chain_file(context.get(), certificate.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context.get(), key.c_str(), SSL_FILETYPE_PEM) != 1)
    return nullptr;
  // Go's clients prefer this suite, and OpenSSL a slower one.
  SSL_CTX_set_ciphersuites(context.get(), "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_alpn_protos(context.get(), kHttp2.data(), kHttp2.size());
  auto session = std::make_unique<TlsSession>();
  session->ssl_.reset(SSL_new(context.get()));
  SSL* ssl = session->ssl_.get();
  if (SSL_set_fd(ssl, socket) != 1 || SSL_connect(ssl) != 1) return nullptr;
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  return session;
}

bool TlsSession::encrypt(std::string& bytes) {
  if (!bytes.empty() && SSL_write(ssl_.get(), bytes.data(), static_cast<int>(bytes.size())) <= 0) return false;
  BIO* records = SSL_get_wbio(ssl_.get());
  bytes.resize(BIO_ctrl_pending(records));
  return bytes.empty() || BIO_read(records, bytes.data(), static_cast<int>(bytes.size())) > 0;
}

bool TlsSession::decrypt(std::string_view& bytes) {
  BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(), static_cast<int>(bytes.size()));
  plain_.clear();
  std::array<char, 16384> record;
  int got = 0;
  while ((got = SSL_read(ssl_.get(), record.data(), record.size())) > 0)
    plain_.append(record.data(), static_cast<std::size_t>(got));
  bytes = plain_;
  return SSL_get_error(ssl_.get(), got) == SSL_ERROR_WANT_READ;
}

}  // namespace etcdpp::bench
