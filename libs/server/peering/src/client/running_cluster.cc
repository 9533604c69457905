#include "running_cluster.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

#include <etcdpp/base/bytes.h>
#include <etcdpp/config/url.h>

namespace etcdpp::server {

namespace {

/// With an address instead of a name, if there is one.
std::string resolved(const std::string& text, const config::Resolver& resolve) {
  auto url = config::parse_url(text);
  if (!url || url->unix_socket()) return text;
  if (auto host = resolve(url->host)) url->host = *std::move(host);
  return url->text();
}

}  // namespace

std::optional<RunningCluster> read_members(const PeerAnswer& answer) {
  const std::string id = answer.header("X-Etcd-Cluster-ID");
  // dump() recurses, so values that are nested deeper than those of a member are left out.
  const auto list = nlohmann::json::parse(answer.body, [](int depth, auto, auto&) { return depth < 8; }, false);
  if (answer.status != 200 || id.empty() || id.size() > 16 || id.find_first_not_of("0123456789abcdef") != id.npos ||
      !list.is_array() || list.empty())
    return std::nullopt;
  RunningCluster cluster{std::stoull(id, nullptr, 16), {}};
  for (const auto& item : list) {
    auto member = parse_member_json(item.dump());
    if (!member) return std::nullopt;
    cluster.members.push_back(std::move(member->member));
  }
  return cluster;
}

std::optional<RunningCluster> find_cluster(Questions& questions, const std::vector<std::string>& urls,
                                           base::Duration timeout,
                                           const std::function<bool(const RunningCluster&)>& fits) {
  std::optional<RunningCluster> first;
  for (const std::string& url : urls) {
    const auto answer = questions.get({url}, "/members", timeout);
    if (!answer) continue;
    auto cluster = read_members(*answer);
    if (cluster) cluster->told_by = url;
    if (cluster && fits(*cluster)) return cluster;
    if (!first) first = std::move(cluster);
  }
  return first;
}

bool same_urls(std::vector<std::string> a, std::vector<std::string> b, const config::Resolver& resolve) {
  for (auto* urls : {&a, &b}) std::ranges::sort(*urls);
  if (a == b) return true;
  for (auto* urls : {&a, &b}) {
    for (std::string& url : *urls) url = resolved(url, resolve);
    std::ranges::sort(*urls);
  }
  return a == b;
}

Joining join_as(std::uint64_t self, RunningCluster cluster, base::Logger& logger) {
  logger.info("joining a running cluster", {{"local-member-id", base::hex(self)},
                                            {"cluster-id", base::hex(cluster.id)},
                                            {"members", cluster.members.size()}});
  std::erase_if(cluster.members, [self](const MemberRecord& member) { return member.id == self; });
  return {self, cluster.id, std::move(cluster.members)};
}

}  // namespace etcdpp::server
