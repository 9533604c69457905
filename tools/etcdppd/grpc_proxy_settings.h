#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/posix_flags.h>
#include <etcdpp/net/limits.h>
#include <etcdpp/net/tls.h>
#include <etcdpp/proxy/proxy.h>

namespace etcdpp::subcommands {

std::vector<config::FlagSpec> grpc_proxy_flags();

/// What the flags of `grpc-proxy start` mean.
struct ProxySettings {
  proxy::Options proxy;
  net::Limits limits;
  std::shared_ptr<net::Tls> listen_tls;     ///< null without TLS for clients
  std::function<void()> renew_certificate;  ///< empty unless --auto-tls has made it; call it every few minutes
  std::string listen_url;
  std::optional<std::string> metrics_url;

  /// Checks the flags, and reads the files that they name. With --auto-tls, it may write a certificate.
  static base::Result<ProxySettings> read(const config::Flags& flags, base::Logger& logger);
};

}  // namespace etcdpp::subcommands
