#include "router.h"

#include <algorithm>
#include <utility>

#include <etcdpp/objects/errc.h>

namespace etcdpp::objects {

base::Result<Response> Router::send(const Locate& locate, const MakeCall& make_call, base::Instant now) {
  std::vector<Route> routes = routes_to(locate);
  const Route first_choice = routes.front();
  if (routes.size() == 1) return http_.send(make_call(first_choice.server));
  const auto known = working_ ? std::ranges::find(routes, *working_) : routes.end();
  // The bucket may have turned out to be in another region.
  if (known == routes.end()) working_.reset();
  if (now < keep_until_) std::ranges::rotate(routes, known);

  std::optional<Response> forbidden;
  base::Error failures(Errc::kBadSettings);
  for (const Route& route : routes) {
    if (fips_has_answered_ && !route.fips) continue;
    bool delivered = false;
    auto response = send_over(route, make_call(route.server), delivered);
    if (!response && (delivered || response.error().code == Errc::kCancelled)) return response;
    if (response && route.fips) fips_has_answered_ = true;
    const bool is_down =
        response ? route.proxied && response->status >= 502 : response.error().code == Errc::kUnavailable;
    if (response && (route == working_ || (response->status != 403 && !is_down))) {
      if (route != first_choice && !failures.context.empty()) {
        options_.warn("falling back to " + describe(route) + " after a failure of " + failures.context);
        keep_until_ = now + std::chrono::hours(1);
      }
      working_ = route;
      return response;
    }
    if (!failures.context.empty()) failures.context += "; ";
    failures.context +=
        describe(route) + ": " + (response ? "status " + std::to_string(response->status) : response.error().context);
    if (is_down) failures.code = Errc::kUnavailable;
    // If the route that worked is down, the refusal of another one is no reason to give up.
    if (response && response->status == 403 && !forbidden && !working_) forbidden = *std::move(response);
  }
  if (forbidden) return *std::move(forbidden);
  return failures;
}

void Router::copy_route(const Router& other) {
  working_ = other.working_;
  keep_until_ = other.keep_until_;
  fips_has_answered_ = other.fips_has_answered_;
}

std::vector<Router::Route> Router::routes_to(const Locate& locate) const {
  std::vector<Route> routes;
  for (const EndpointVariant variant : {variant_, EndpointVariant{.fips = variant_.fips}, EndpointVariant{}}) {
    const Endpoint server = locate(variant);
    if (!routes.empty() && routes.back().server == server) continue;
    if (server.secure && settings_.proxy && !bypasses_proxy(settings_.no_proxy, server))
      routes.push_back({server, variant.fips, true});
    routes.push_back({server, variant.fips, false});
  }
  return routes;
}

std::string Router::describe(const Route& route) const {
  if (!settings_.proxy) return route.server.authority;
  return route.server.authority +
         (route.proxied ? " through HTTPS_PROXY " + settings_.proxy->server.authority : " without a proxy");
}

base::Result<Response> Router::send_over(const Route& route, HttpCall call, bool& delivered) {
  if (route.proxied) call.proxy = settings_.proxy;
  if (call.receiver)
    call.receiver = [&delivered, receiver = call.receiver](const Response& head, base::BytesView piece) {
      delivered = true;
      return receiver(head, piece);
    };
  return http_.send(call);
}

}  // namespace etcdpp::objects
