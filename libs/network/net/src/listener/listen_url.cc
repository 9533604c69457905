#include <arpa/inet.h>

#include <etcdpp/net/errc.h>
#include <etcdpp/net/listener.h>

#include "basics/host_port.h"

namespace etcdpp::net {

base::Result<ListenUrl> ListenUrl::parse(std::string_view url) {
  const auto bad = [&](std::string_view why) { return base::Error(Errc::kBadUrl, std::string(url) + ": " + std::string(why)); };
  ListenUrl out;
  const std::size_t colon = url.find("://");
  if (colon == std::string_view::npos) return bad("no scheme");
  const std::string_view scheme = url.substr(0, colon);
  std::string_view rest = url.substr(colon + 3);
  if (scheme == "http" || scheme == "https") {
    out.tls = scheme == "https";
  } else if (scheme == "unix" || scheme == "unixs") {
    out.tls = scheme == "unixs";
    out.unix_socket = true;
    out.host = rest;
    if (out.host.empty()) return bad("no socket file");
    if (out.host.size() > 107) return bad("the path of a unix socket has at most 107 bytes");
    return out;
  } else {
    return bad("unknown scheme");
  }
  if (rest.ends_with('/')) rest.remove_suffix(1);
  HostPort parts;
  if (const char* wrong = HostPort::parse(rest, parts)) return bad(wrong);
  out.port = parts.port;
  out.host = parts.host == "localhost" ? "127.0.0.1" : parts.host;
  in6_addr address;
  if (::inet_pton(AF_INET, out.host.c_str(), &address) != 1 && ::inet_pton(AF_INET6, out.host.c_str(), &address) != 1) {
    return bad("the host must be an IP address or localhost");
  }
  return out;
}

}  // namespace etcdpp::net
