#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "rules.h"

namespace etcdpp::ctl {
namespace {

/// `from` reports that it cannot reach `to`.
struct BrokenLink {
  const MemberAnswer* from;
  const MemberAnswer* to;
  PeerFacts facts;

  bool touches(const MemberAnswer* answer) const { return from == answer || to == answer; }
  const MemberAnswer* suspect() const { return facts.obstacle == Obstacle::kOwnCertificateRefused ? from : to; }
};

/// Links to a member that does not run are left out, unless they show what is at its peer URL instead.
std::vector<BrokenLink> broken_links(const ClusterReport& report) {
  std::vector<BrokenLink> links;
  for (const MemberAnswer& from : report.members) {
    for (const MemberAnswer& to : report.members) {
      if (&from == &to || from.metrics.id == 0) continue;
      const auto peer = from.metrics.peers.find(to.member.id());
      const PeerFacts facts = peer == from.metrics.peers.end() ? PeerFacts() : peer->second;
      const bool broken = from.metrics.has_diagnostics ? facts.obstacle != Obstacle::kNone : !facts.active;
      const bool telling = facts.obstacle == Obstacle::kNameNotFound && to.obstacle != Obstacle::kRefused;
      if (broken && (report.runs(to) || telling)) links.push_back({&from, &to, facts});
    }
  }
  return links;
}

/// The member that has most to do with these links.
const MemberAnswer* centre_of(const std::vector<BrokenLink>& links) {
  std::map<const MemberAnswer*, int> weights;
  for (const BrokenLink& link : links) {
    weights[link.from] += 2;
    weights[link.to] += 2;
    weights[link.suspect()] += link.facts.obstacle == Obstacle::kNone ? 0 : 1;
  }
  return std::ranges::max_element(weights, {}, [](const auto& weight) { return weight.second; })->first;
}

std::string_view advice_for_link(Obstacle obstacle) {
  using enum Obstacle;
  switch (obstacle) {
    case kNameNotFound:
      return "Check the name server and /etc/hosts of the reporting machine.";
    case kRefused:
    case kOtherMember:
    case kTlsNotOffered:
      return "Make its --listen-peer-urls match that URL, or correct the URL with `member update`. A firewall may "
             "refuse too.";
    case kUnreachable:
    case kSilent:
      return "Check the network and the firewalls between them.";
    case kClosed:
      return "Its log may say why: the URL may lack https, or the caller's certificate may lack the caller's address. "
             "A proxy may be in between, too.";
    case kStranger:
      return "Check which program or proxy has that port.";
    case kOtherCluster:
      return "Check whether it was started with another data directory or --initial-cluster-token.";
    case kCertificateExpired:
    case kCertificateUntrusted:
    case kCertificateWrongName:
    case kCertificateUnfit:
    case kOwnCertificateRefused:
      return "Compare --peer-cert-file and --peer-trusted-ca-file of both. New files take effect at once.";
    case kTls:
      return "Compare --cipher-suites, --tls-min-version and --tls-max-version of both.";
    default:
      return "Their logs say why. Check the network, the peer URLs and the peer certificates.";
  }
}

std::string evidence_of(const BrokenLink& link) {
  const Obstacle obstacle = link.facts.obstacle;
  if (obstacle == Obstacle::kNone) return fmt::format("{} has no stream with {}", link.from->title(), link.to->title());
  const auto& urls = link.to->member.peerurls();
  const bool vague = obstacle == Obstacle::kRefusal || obstacle == Obstacle::kOther;
  return fmt::format("{} reports of {}{} that {}{}", link.from->title(), link.to->title(),
                     urls.empty() ? "" : " at " + urls[0], words_of(obstacle),
                     vague ? " (" + link.facts.reason + ")" : "");
}

/// Ranks how informative a broken link is: a failed handshake first, then a timeout, then an unknown cause.
int weight_of(const BrokenLink& link) {
  const Obstacle obstacle = link.facts.obstacle;
  return obstacle == Obstacle::kNone ? 0 : obstacle == Obstacle::kClosed ? 1 : is_silence(obstacle) ? 2 : 3;
}

}  // namespace

void diagnose_links(const ClusterReport& report, Findings& found) {
  for (std::vector<BrokenLink> links = broken_links(report); !links.empty();) {
    const MemberAnswer* const centre = centre_of(links);
    std::vector<std::string> others;
    const BrokenLink* clearest = nullptr;
    for (const BrokenLink& link : links) {
      if (!link.touches(centre)) continue;
      const std::string other = (link.from == centre ? link.to : link.from)->subject();
      if (std::ranges::find(others, other) == others.end()) others.push_back(other);
      if (!clearest || weight_of(link) > weight_of(*clearest)) clearest = &link;
    }
    const std::string what =
        fmt::format("{} has a broken connection with {}: {}. {}", centre->title(), join_names(others),
                    evidence_of(*clearest), advice_for_link(clearest->facts.obstacle));
    others.insert(others.begin(), centre->subject());
    found.push_back({"peer-link", others, what});
    std::erase_if(links, [centre](const BrokenLink& link) { return link.touches(centre); });
  }
}

}  // namespace etcdpp::ctl
