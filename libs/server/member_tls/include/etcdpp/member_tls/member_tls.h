#pragma once

#include <memory>
#include <string>
#include <vector>

#include <etcdpp/base/env.h>
#include <etcdpp/base/logger.h>
#include <etcdpp/base/result.h>
#include <etcdpp/config/config.h>
#include <etcdpp/metrics/families.h>
#include <etcdpp/net/tls.h>

namespace etcdpp::server {

/// The certificates of a member. Either may be null.
struct MemberTls {
  std::shared_ptr<net::Tls> clients;  ///< also for metrics
  std::shared_ptr<net::Tls> peers;

  /// Adds when they expire, which files are unusable, and why others would refuse them. `peer_urls` are those that the
  /// cluster has for this member. It reads the files, so do not call it in an I/O thread.
  void collect(const config::Config& config, const std::vector<std::string>& peer_urls, Families& families) const;
};

/// Renews the certificates of --auto-tls and --peer-auto-tls if that is due. A failure only gives a warning. Call it
/// every few minutes, and not in an I/O thread.
void renew_self_signed(const config::Config& config, base::Env& env, base::Logger& logger);

/// These functions turn etcd's flags into a net::Tls, and warn about flags that protect less than they seem to. Files
/// that no listener needs may be unusable; that gives a warning, and the result is null.

/// The result is null if no listener for clients or metrics has TLS.
base::Result<std::shared_ptr<net::Tls>> load_client_tls(const config::Config& config, base::Env& env,
                                                        base::Logger& logger);
/// A member without a certificate can still dial peers that demand none. `found_by_dns` tells whether the members in
/// `config` come from --discovery-srv.
base::Result<std::shared_ptr<net::Tls>> load_peer_tls(const config::Config& config, bool found_by_dns, base::Env& env,
                                                      base::Logger& logger);

/// Whether endpoints of --discovery-endpoints without a scheme are reached with TLS.
bool discovery_has_tls(const config::Discovery& discovery);
base::Result<std::shared_ptr<net::Tls>> load_discovery_tls(const config::Config& config, base::Logger& logger);

}  // namespace etcdpp::server
