#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <etcdpp/client/options.h>
#include <etcdpp/config/url.h>

#include <etcdserverpb/rpc.pb.h>

#include "endpoint_answer.h"
#include "obstacle.h"

/// A shadow publishes no client URL, so that no client finds it. These functions find it for `status`, `top`, `ui` and
/// `shadow`.
namespace etcdpp::ctl {

/// Whether the member is a learner that has run, and has published no client URL.
bool looks_like_shadow(const etcdserverpb::Member& member);

/// The client URL that `shadow add` gives a shadow by default: the port below its peer port, which must be above 1.
config::Url default_client_url(config::Url peer, bool with_tls);

struct ShadowAddress {
  std::string endpoint{};  ///< empty if it was not found
  /// Why it was not found. The error asks the user for the endpoint.
  Obstacle obstacle = Obstacle::kNone;
  std::string error{};
  bool is_shadow = true;  ///< false if its peer port has answered, and is not that of a shadow
  bool slow = false;      ///< the search has made earlier answers old
};

/// Looks among the `given` endpoints, then asks at the peer URL, and then tries default_client_url(). It sends no
/// password, and takes a guessed address only if /metrics there has the member's ID. `limit` holds for each request.
ShadowAddress find_shadow_address(const etcdserverpb::Member& shadow, const etcdserverpb::MemberListResponse& list,
                                  const std::vector<EndpointAnswer>& given, const client::TlsOptions& tls,
                                  std::chrono::milliseconds limit);

}  // namespace etcdpp::ctl
