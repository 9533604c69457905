#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>

namespace etcdpp::server {

/// Clients may have a copy of a self-signed certificate as their CA, so it is kept as long as possible.
inline constexpr std::chrono::hours kLastMoment{1};

/// The files of --auto-tls and --peer-auto-tls: cert.pem and key.pem in `directory`, where etcd has them too. They are
/// made for the hosts of `urls` unless both exist. Nothing else is set in the result, so nobody is verified.
/// A certificate that was made so is replaced if it is not valid now, or will not be after `renewal`.
base::Result<config::TlsFiles> self_signed_files(base::Env& env, const std::string& directory,
                                                 const std::vector<config::Url>& urls, std::uint64_t years,
                                                 base::Logger& logger, std::chrono::seconds renewal = kLastMoment);

}  // namespace etcdpp::server
