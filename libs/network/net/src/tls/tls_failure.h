#pragma once

#include <string>

#include <etcdpp/net/connect_fault.h>

#include "credentials.h"

namespace etcdpp::net {

/// These functions explain why TLS has failed, unless the reason is a verdict on the other side's certificate. `role`
/// is that of this side. The texts begin with Go's words.

/// The other side has sent this fatal alert.
std::string explain_alert(int alert, const Credentials& credentials, CertificateRole role);
/// OpenSSL has given up. This empties the thread's queue of errors.
std::string explain_openssl_error(const Credentials& credentials, CertificateRole role);

/// These functions give the cause as a value, for the side that has dialled. The thread's queue of errors stays.
ConnectFault fault_of_verdict(CertificateFault fault);
ConnectFault fault_of_alert(int alert);
ConnectFault fault_of_openssl_error();

}  // namespace etcdpp::net
