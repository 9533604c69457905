#include "server_url.h"

#include <string_view>

#include <etcdpp/net/listener.h>

#include "basics/host_port.h"
#include "http1_head.h"

namespace etcdpp::net {

const char* ServerUrl::parse(const std::string& url, bool has_tls, ServerUrl& out) {
  out.secure = url.starts_with("https://") || url.starts_with("unixs://");
  if (out.secure && !has_tls) return "TLS is not set up for such URLs";
  HostPort server;
  if (url.starts_with("unix://") || url.starts_with("unixs://")) {
    const auto socket = ListenUrl::parse(url);
    if (!socket) return "the path of a unix socket must have 1 to 107 bytes";
    out.socket_path = socket->host;
    out.address = url;
    const bool named = !out.socket_path.contains('/') && HostPort::parse(out.socket_path, server) == nullptr;
    out.host = named ? server.host : "localhost";
    return nullptr;
  }
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return "the URL does not begin with http://, https://, unix:// or unixs://";
  }
  std::string_view rest = std::string_view(url).substr(url.find("//") + 2);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  if (const char* wrong = HostPort::parse(rest, server)) return wrong;
  if (server.host.empty() || !is_host(rest)) return "the URL has no valid host";
  out.host = server.host;
  out.port = server.port;
  out.address = (out.host.contains(':') ? "[" + out.host + "]:" : out.host + ":") + std::to_string(out.port);
  return nullptr;
}

}  // namespace etcdpp::net
