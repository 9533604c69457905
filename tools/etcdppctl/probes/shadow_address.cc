#include "shadow_address.h"

#include <algorithm>
#include <future>
#include <sstream>

#include <fmt/format.h>

#include <etcdpp/base/bytes.h>

#include "metrics_page.h"

namespace etcdpp::ctl {
namespace {

/// The guess waits this long for the peer port, which a firewall may hide.
constexpr std::chrono::milliseconds kHeadStartOfPeerPort{900};

/// The response is the member's ID and its client URLs, separated by spaces (docs/formats/peer-requests.md).
ShadowAddress ask_peer_port(const std::string& peer_url, std::uint64_t id, const client::TlsOptions& tls,
                            std::chrono::milliseconds limit) {
  const FetchedPage page = fetch_page(peer_url, "/etcdpp/shadow", tls, limit);
  std::string told_id, url;
  std::istringstream(page.text) >> told_id >> url;
  if (page.obstacle == Obstacle::kNone && told_id == base::hex(id) && config::parse_url(url)) return {.endpoint = url};
  if (page.obstacle == Obstacle::kStranger)
    return {.obstacle = Obstacle::kNoAddress, .error = "it advertises no client URL", .is_shadow = false};
  // A peer port may refuse a client's certificate in several ways, and that is no fault.
  const bool is_silent = is_silence(page.obstacle) && page.obstacle != Obstacle::kClosed;
  const std::string why = page.obstacle == Obstacle::kNone ? "the response is not its own" : page.error;
  return {.obstacle = is_silent ? page.obstacle : Obstacle::kNoAddress,
          .error = fmt::format("a shadow publishes no client URL, and asking for it at {} failed ({}); if it runs, add "
                               "its client URL to --endpoints",
                               peer_url, is_silent ? words_of(page.obstacle) : why)};
}

bool has_tls_for_clients(const etcdserverpb::Member& member) {
  return std::ranges::any_of(member.clienturls(), [](const std::string& text) {
    const auto url = config::parse_url(text);
    return url && url->tls();
  });
}

}  // namespace

bool looks_like_shadow(const etcdserverpb::Member& member) {
  return member.islearner() && !member.name().empty() && member.clienturls().empty();
}

config::Url default_client_url(config::Url peer, bool with_tls) {
  peer.host = peer.host.substr(0, peer.host.rfind(':') + 1) + std::to_string(peer.port() - 1);
  peer.scheme = with_tls ? "https" : "http";
  return peer;
}

ShadowAddress find_shadow_address(const etcdserverpb::Member& shadow, const etcdserverpb::MemberListResponse& list,
                                  const std::vector<EndpointAnswer>& given, const client::TlsOptions& tls,
                                  std::chrono::milliseconds limit) {
  for (const EndpointAnswer& answer : given)
    if ((answer.status ? answer.status->header().member_id() : answer.metrics.id) == shadow.id())
      return {.endpoint = answer.endpoint};

  const auto started = std::chrono::steady_clock::now();
  const std::string peer_url = shadow.peerurls().empty() ? "" : shadow.peerurls(0);
  const std::shared_future<ShadowAddress> told =
      std::async(std::launch::async, [&] { return ask_peer_port(peer_url, shadow.id(), tls, limit); });
  if (told.wait_for(kHeadStartOfPeerPort) == std::future_status::ready && !told.get().endpoint.empty())
    return told.get();

  std::string guess;
  if (const auto peer = config::parse_url(peer_url); peer && !peer->unix_socket() && peer->port() > 1) {
    guess = default_client_url(*peer, std::ranges::any_of(list.members(), has_tls_for_clients)).text();
    if (parse_member_metrics(fetch_metrics(guess, tls, limit).text).id != shadow.id()) guess.clear();
  }
  ShadowAddress found = guess.empty() ? told.get() : ShadowAddress{.endpoint = guess};
  told.wait();
  found.slow = std::chrono::steady_clock::now() - started > kHeadStartOfPeerPort;
  return found;
}

}  // namespace etcdpp::ctl
