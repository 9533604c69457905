#pragma once

#include <memory>
#include <vector>

#include <etcdpp/config/url.h>
#include <etcdpp/net/listener.h>

namespace etcdpp::server {

using Listeners = std::vector<std::unique_ptr<net::Listener>>;

/// Binds the ports for the URLs of one flag. An address that is listed with and without TLS is one port, which serves
/// both. The arguments are those of net::Listener::open().
base::Result<Listeners> bind_ports(const std::vector<config::Url>& urls, net::IoThreads& threads,
                                   net::Protocols protocols, const net::Limits& limits, base::Logger& logger,
                                   net::ListenerSecurity security);

}  // namespace etcdpp::server
