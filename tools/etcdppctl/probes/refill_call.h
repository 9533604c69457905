#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include <etcdpp/base/result.h>
#include <etcdpp/client/options.h>
#include <etcdpp/net/status.h>

namespace etcdpp::ctl {

/// Calls etcdpp.Repair/Refill of the member `id`, once, and returns the status of that call. `token` may be empty.
/// The errors are those of the endpoint and the TLS files.
base::Result<net::Status> call_refill(std::uint64_t id, const std::string& endpoint, const client::TlsOptions& tls,
                                      const std::string& token, std::chrono::milliseconds limit);

}  // namespace etcdpp::ctl
