#pragma once

#include <system_error>

namespace etcdpp::net {

/// Errors before a connection exists. Later errors are reported to the peer in its protocol. Failed system calls (address
/// in use, no permission) are errors of std::generic_category, with the address as context.
enum class Errc {
  kBadUrl = 1,        // the URL is not http://ip:port, https://ip:port, unix://path or unixs://path
  kTlsNotConfigured,  // https:// or unixs:// without a certificate
  kTooFewFiles,       // the limit of open files leaves none for clients
  kBadCertificate,    // a certificate cannot be parsed
  kBadTlsFile,        // a file with certificates or a key cannot be read or used
  kBadTlsSettings,    // the settings of TLS do not fit together
};

const std::error_category& net_category();
/// The context of a system error of Listener::open() is this text, followed by the URL.
inline constexpr const char* kListenContext = "listen on ";

inline std::error_code make_error_code(Errc e) { return {static_cast<int>(e), net_category()}; }

}  // namespace etcdpp::net

template <>
struct std::is_error_code_enum<etcdpp::net::Errc> : std::true_type {};
