#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <etcdpp/base/clock.h>
#include <etcdpp/objects/store.h>

#include "http.h"
#include "settings.h"

namespace etcdpp::objects {

/// Sends the requests to one service over a route that works.
///
/// The first choice is what the settings ask for: the proxy, and the FIPS or dual-stack endpoint. A process often
/// inherits those, so a direct connection and the region's standard endpoint are tried next. A route fails if it gives
/// no response. A new one also fails with status 403, since a policy may allow only some source addresses, and with the
/// gateway errors of a proxy. A fallback is reported, and kept for an hour. A FIPS endpoint that has ever answered is
/// never given up.
///
/// Ownership: the arguments must outlive it. Errors: those of Http.
class Router {
 public:
  using Locate = std::function<Endpoint(EndpointVariant)>;
  using MakeCall = std::function<HttpCall(const Endpoint&)>;

  Router(EndpointVariant variant, const Settings& settings, const StoreOptions& options, Http& http)
      : variant_(variant), settings_(settings), options_(options), http_(http) {}

  base::Result<Response> send(const Locate& locate, const MakeCall& make_call, base::Instant now);
  /// Starts with the route that `other` has found.
  void copy_route(const Router& other);

 private:
  struct Route {
    Endpoint server;
    bool fips = false;
    bool proxied = false;
    friend bool operator==(const Route&, const Route&) = default;
  };

  std::vector<Route> routes_to(const Locate& locate) const;
  std::string describe(const Route& route) const;
  /// Sets `delivered` if the call's receiver has got bytes. The call cannot be repeated then.
  base::Result<Response> send_over(const Route& route, HttpCall call, bool& delivered);

  const EndpointVariant variant_;
  const Settings& settings_;
  const StoreOptions& options_;
  Http& http_;
  std::optional<Route> working_;
  base::Instant keep_until_{};
  bool fips_has_answered_ = false;
};

}  // namespace etcdpp::objects
