#pragma once

#include <optional>

#include <nlohmann/json.hpp>

#include <etcdpp/peering/peer_client.h>
#include <etcdpp/state/cluster_version.h>

namespace etcdpp::server {

/// What a member answers at /version. A version is empty if the answer lacks it, or if it is not decided yet.
struct PeerVersions {
  std::optional<Version> server;
  std::optional<Version> cluster;
};

inline PeerVersions read_versions(const PeerAnswer& answer) {
  const auto document = nlohmann::json::parse(answer.body, nullptr, false);
  if (answer.status != 200 || !document.is_object()) return {};
  const auto version = [&document](const char* name) {
    const auto field = document.find(name);
    return field != document.end() && field->is_string() ? Version::parse(field->get_ref<const std::string&>())
                                                         : std::nullopt;
  };
  return {.server = version("etcdserver"), .cluster = version("etcdcluster")};
}

}  // namespace etcdpp::server
