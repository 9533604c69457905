#include "browser_access.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <etcdpp/api/http/endpoints.h>
#include <etcdpp/net/clean_path.h>

namespace etcdpp::server {

namespace {

constexpr unsigned kMisdirectedRequest = 421;

/// Whether a list of origins or hosts contains `name`, or "*".
bool allows(const std::vector<std::string>& list, std::string_view name) {
  return std::ranges::any_of(list, [name](const std::string& entry) { return entry == "*" || entry == name; });
}

/// The name in a Host header without the port: "a" for "a:1", and "::1" for "[::1]:1". As in etcd, a header without a
/// port is taken as it is, so "[::1]" has brackets.
std::string_view host_name(std::string_view host) {
  const std::size_t colon = host.rfind(':');
  if (colon == std::string_view::npos) return host;
  const std::string_view name = host.substr(0, colon);
  const bool bracketed = name.size() >= 2 && name.front() == '[' && name.back() == ']';
  const std::string_view inner = bracketed ? name.substr(1, name.size() - 2) : name;
  if (inner.find_first_of("[]") != std::string_view::npos || (!bracketed && inner.contains(':'))) return host;
  return inner;
}

/// With TLS, the browser itself notices a name that does not belong to this member.
bool allows_host(const net::HttpRequest& request, const config::Config& config) {
  return request.tls != nullptr || allows(config.host_whitelist, host_name(request.header("host")));
}

/// A browser names the page of each POST and WebSocket. Other clients send no origin, or the address that they dial.
bool comes_from_page(const net::HttpRequest& request) {
  const std::string_view origin = request.header("origin");
  const std::string own = (request.tls != nullptr ? "https://" : "http://") + std::string(request.header("host"));
  return !origin.empty() && origin != own;
}

/// A browser lets any page read from a WebSocket, so the member has to apply --cors itself.
bool allows_socket(const net::HttpRequest& request, const config::Config& config) {
  return !comes_from_page(request) || allows(config.cors, request.header("origin"));
}

std::optional<net::HttpResponse> judge(const net::HttpRequest& request, const config::Config& config, const MemberState& member, base::Logger& logger) {
  const std::string_view host = host_name(request.header("host"));
  if (!allows_host(request, config)) {
    logger.warn("refused an HTTP request for a host that --host-whitelist does not contain", {{"host", std::string(host)}, {"remote", request.peer}});
    return net::HttpResponse::text(
        kMisdirectedRequest,
        fmt::format("This member does not answer HTTP requests for the host \"{}\", because --host-whitelist does not contain it.\n"
                    "Use a host name that the flag contains, or start the member with this name in --host-whitelist.\n",
                    base::printable(host)));
  }
  if (request.asks_for_websocket() && !allows_socket(request, config)) {
    return net::HttpResponse::text(403, "This member opens no WebSocket for a page whose origin --cors does not contain.\n");
  }
  if (request.tls && !request.tls->common_name.empty() && config.client_tls.client_cert_auth && config.enable_grpc_gateway &&
      !config.grpc_gateway_cert_auth && member.auth_enabled && request.path.starts_with("/v3/"))
    return net::HttpResponse::text(400, "CommonName of client sending a request against gateway will be ignored and not used as expected\n");
  if (request.method == "OPTIONS") return net::HttpResponse();
  return net::redirect_to_clean_path(request);
}

net::HttpHeaders headers_for(const net::HttpRequest& request, const config::Config& config) {
  if (!allows_host(request, config)) return {};
  const std::string_view origin = allows(config.cors, "*") ? "*" : request.header("origin");
  if (!allows(config.cors, origin)) return {};
  return {{"Access-Control-Allow-Headers", "accept, content-type, authorization"},
          {"Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"},
          {"Access-Control-Allow-Origin", std::string(origin)}};
}

}  // namespace

bool certificate_names_caller(const net::HttpRequest& request, const config::Config& config) {
  if (!config.grpc_gateway_cert_auth || !request.tls || request.tls->common_name.empty()) return false;
  return !comes_from_page(request) || std::ranges::count(config.cors, request.header("origin")) != 0;
}

void restrict_browsers(net::HttpServer& server, const config::Config& config, const MemberState& member, base::Logger& logger) {
  server.set_interceptor([&config, &member, &logger](const net::HttpRequest& request) { return judge(request, config, member, logger); });
  server.set_common_headers([&config](const net::HttpRequest& request) { return headers_for(request, config); });
}

}  // namespace etcdpp::server
