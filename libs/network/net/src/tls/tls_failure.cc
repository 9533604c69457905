#include "tls_failure.h"

namespace etcdpp::net {
namespace {

constexpr const char* kCompareVersions =
    "; compare the TLS versions of both sides (--tls-min-version, --tls-max-version)";

std::string alert_name(int alert) {
  switch (alert) {
    case SSL_AD_CERTIFICATE_REVOKED:
      return "revoked certificate";
    case SSL_AD_CERTIFICATE_EXPIRED:
      return "expired certificate";
    case SSL_AD_CERTIFICATE_UNKNOWN:
      return "unknown certificate";
    case SSL_AD_UNKNOWN_CA:
      return "unknown certificate authority";
    case SSL_AD_PROTOCOL_VERSION:
      return "protocol version not supported";
    case SSL_AD_CERTIFICATE_REQUIRED:
      return "certificate required";
    default:
      return SSL_alert_desc_string_long(alert);
  }
}

/// What may be wrong with our certificate. Empty if the alert is not about it.
std::string doubt_about_certificate(int alert, CertificateRole role) {
  switch (alert) {
    case SSL_AD_CERTIFICATE_REVOKED:
      return "it is in its revocation list";
    case SSL_AD_CERTIFICATE_EXPIRED:
      return "by its clock, the certificate or an issuer is not valid now";
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_DECRYPT_ERROR:
      return "it does not trust the issuer, so look at its CA file";
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_CERTIFICATE_REQUIRED:
      return role == CertificateRole::kServer
                 ? "it must trust the issuer, and dial a name that the certificate has"
                 : "its log tells why; it must trust the issuer, and allow the certificate's names and key usage";
    default:
      return {};
  }
}

}  // namespace

std::string explain_alert(int alert, const Credentials& credentials, CertificateRole role) {
  std::string text = "remote error: tls: " + alert_name(alert);
  if (alert == SSL_AD_PROTOCOL_VERSION) return text + kCompareVersions;
  const Identity* const identity = credentials.identity(role);
  const std::string give_one =
      "give one with " + credentials.settings->certificate.flag + " and " + credentials.settings->key.flag;
  if (alert == SSL_AD_HANDSHAKE_FAILURE) {
    // TLS 1.2 has no alert of its own for a missing certificate.
    return text + ": the two sides have no cipher suite in common (--cipher-suites)" +
           (identity != nullptr ? "" : ", or the server demands a client certificate; " + give_one);
  }
  const std::string doubt = doubt_about_certificate(alert, role);
  if (doubt.empty()) return text;
  if (identity == nullptr) return text + ": the server demands a client certificate; " + give_one;
  return text + (role == CertificateRole::kServer ? ": the client" : ": the server") + " refuses " +
         identity->chain[0].description() + " of " + credentials.certificate_file(role).name() + ": " + doubt;
}

std::string explain_openssl_error(const Credentials& credentials, CertificateRole role) {
  const unsigned long error = ERR_peek_error();
  std::string text = "tls: " + take_openssl_error();
  if (ERR_GET_LIB(error) != ERR_LIB_SSL) return text;
  switch (ERR_GET_REASON(error)) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "tls: client didn't provide a certificate: it needs one from " + credentials.trusted_name();
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return std::string("tls: the other side offers only unsupported versions") + kCompareVersions;
    case SSL_R_NO_SHARED_CIPHER:
      return "tls: no cipher suite supported by both client and server; look at --cipher-suites, whose suites must fit "
             "the key of " +
             credentials.certificate_file(role).name();
    case SSL_R_NO_APPLICATION_PROTOCOL:
      return "tls: client requested unsupported application protocols; it must offer h2 or http/1.1";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      if (role == CertificateRole::kServer) return text;
      return "tls: first record does not look like a TLS handshake: the server does not use TLS at this address, so "
             "the URL must "
             "begin with http:// or unix://";
    default:
      return text;
  }
}

ConnectFault fault_of_verdict(CertificateFault fault) {
  switch (fault) {
    case CertificateFault::kExpired:
      return ConnectFault::kCertificateExpired;
    case CertificateFault::kUnknownAuthority:
      return ConnectFault::kCertificateUnknownAuthority;
    case CertificateFault::kWrongHost:
      return ConnectFault::kCertificateWrongName;
    case CertificateFault::kWrongUsage:
      return ConnectFault::kCertificateWrongUsage;
    default:
      return ConnectFault::kCertificateNotAllowed;
  }
}

ConnectFault fault_of_alert(int alert) {
  const bool about_certificate = !doubt_about_certificate(alert, CertificateRole::kClient).empty();
  return about_certificate ? ConnectFault::kOwnCertificateRefused : ConnectFault::kTls;
}

ConnectFault fault_of_openssl_error() {
  const unsigned long error = ERR_peek_error();
  const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
  const bool plain = reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_PACKET_LENGTH_TOO_LONG;
  return plain ? ConnectFault::kNoTls : ConnectFault::kTls;
}

}  // namespace etcdpp::net
