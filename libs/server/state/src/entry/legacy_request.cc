#include "legacy_request.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include <etcdpp/state/cluster_version.h>

namespace etcdpp::server {

namespace {

constexpr std::string_view kMembers = "/members/", kAttributes = "/attributes";

}  // namespace

std::optional<etcdserverpb::InternalRaftRequest> translate_announcement(const proto::V2Request& announcement) {
  const base::BytesView path = announcement.path, value = announcement.value;
  etcdserverpb::InternalRaftRequest request;
  request.mutable_header()->set_id(announcement.id);
  const std::size_t members = path.find(kMembers);
  if (members == path.npos) {
    if (!Version::parse(value)) return std::nullopt;
    request.mutable_cluster_version_set()->set_ver(std::string(value));
    return request;
  }
  const std::size_t begin = members + kMembers.size();
  const base::BytesView member = path.substr(begin, path.size() - kAttributes.size() - begin);
  std::uint64_t member_id = 0;
  const auto [behind, failed] = std::from_chars(member.data(), member.data() + member.size(), member_id, 16);
  const auto attributes = nlohmann::json::parse(value, nullptr, false);
  if (failed != std::errc() || behind != member.data() + member.size() || !attributes.is_object()) return std::nullopt;
  membershippb::ClusterMemberAttrSetRequest& set = *request.mutable_cluster_member_attr_set();
  set.set_member_id(member_id);
  if (const auto name = attributes.find("name"); name != attributes.end() && name->is_string())
    set.mutable_member_attributes()->set_name(name->get<std::string>());
  if (const auto urls = attributes.find("clientURLs"); urls != attributes.end() && urls->is_array())
    for (const auto& url : *urls)
      if (url.is_string()) set.mutable_member_attributes()->add_client_urls(url.get<std::string>());
  return request;
}

}  // namespace etcdpp::server
