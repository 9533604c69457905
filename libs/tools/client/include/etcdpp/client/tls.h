#pragma once

#include <memory>
#include <string>

#include <etcdpp/base/result.h>
#include <etcdpp/client/endpoint.h>
#include <etcdpp/client/options.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::client {

/// Whether a client with these options reaches the endpoint by TLS.
bool uses_tls(const Endpoint& endpoint, const TlsOptions& options);

/// The endpoint as net::HttpClient takes it, with the scheme for TLS or the one without.
std::string url_of(const Endpoint& endpoint, bool tls);

/// Reads and checks the files, for requests over HTTP with the same certificates as the calls.
/// Errors: Errc::kTlsFile, with the flag, the file, and what is wrong with it.
base::Result<std::shared_ptr<net::Tls>> load_tls(const TlsOptions& options);

}  // namespace etcdpp::client
