#pragma once

#include <string_view>

namespace etcdpp::net {

/// Why a request to another server has got no answer. Programs decide by this, and show the text that comes with it.
enum class ConnectFault {
  kOther,
  kNameNotFound,
  kNoRoute,
  kTimeout,             ///< no connection was made in time
  kRefused,             ///< the machine answers, and nothing listens
  kSilent,              ///< there is a connection, but nothing comes over it
  kClosed,              ///< the other side has closed the connection without an answer
  kNotHttp,             ///< the answer is malformed
  kNoTls,               ///< the server answers without TLS
  kCertificateExpired,  ///< or not valid yet. This and the next four are verdicts on the server's certificate
  kCertificateUnknownAuthority,
  kCertificateWrongName,
  kCertificateWrongUsage,
  kCertificateNotAllowed,
  kOwnCertificateRefused,  ///< the server refuses the certificate of this side, or misses one
  kTls,                    ///< TLS has failed for another reason, such as its versions
};

/// A word for labels, such as "name_not_found".
std::string_view name_of_fault(ConnectFault fault);

}  // namespace etcdpp::net
