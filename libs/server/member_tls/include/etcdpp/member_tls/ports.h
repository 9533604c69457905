#pragma once

#include <memory>
#include <string>
#include <vector>

#include <etcdpp/config/url.h>
#include <etcdpp/net/listener.h>

namespace etcdpp::server {

/// The arguments for one net::Listener.
struct Port {
  std::string url;
  net::ListenerSecurity security;
};

/// The ports for the URLs of one flag. An address that is listed with and without TLS is one port, which serves both.
std::vector<Port> ports_of(const std::vector<config::Url>& urls, const std::shared_ptr<net::Tls>& tls,
                           bool check_address);

}  // namespace etcdpp::server
