#include "publisher.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <etcdpp/base/failpoint.h>
#include <etcdpp/config/duration.h>
#include <etcdpp/state/errc.h>

#include <etcdserverpb/raft_internal.pb.h>

namespace etcdpp::server {

void Publisher::publish_attributes() {
  if (ports_.member.published || std::exchange(publishing_, true)) return;
  ETCDPP_FAILPOINT("beforePublishing");
  membershippb::ClusterMemberAttrSetRequest request;
  request.set_member_id(ports_.member.member_id);
  request.mutable_member_attributes()->set_name(ports_.config.name);
  std::vector<std::string> urls;
  urls.reserve(ports_.config.advertise_client_urls.size());
  for (const config::Url& url : ports_.config.advertise_client_urls) urls.push_back(url.text());
  for (const std::string& url : urls) request.mutable_member_attributes()->add_client_urls(url);
  ports_.propose(RequestField::kClusterMemberAttrSet, request.SerializeAsString(),
                 [this, urls](base::Result<ResponseMessage> applied) {
                   if (ports_.member.published) return;
                   if (!applied) {
                     ports_.logger.warn("failed to publish local member to cluster through raft",
                                        {{"error", applied.error().message()}});
                     publishing_ = false;
                     if (applied.error().code != Errc::kStopped)
                       ports_.tasks.run_later(kOwnRetryPause, [this] { publish_attributes(); });
                     return;
                   }
                   ports_.logger.info(
                       "published local member to cluster through raft",
                       {{"local-member-id", base::hex(ports_.member.member_id)},
                        {"local-member-attributes",
                         fmt::format("{{Name:{} ClientURLs:[{}]}}", ports_.config.name, fmt::join(urls, " "))},
                        {"cluster-id", base::hex(ports_.member.cluster_id)},
                        {"publish-timeout", config::go_duration(ports_.config.request_timeout())}});
                   if (!ports_.member.published.exchange(true) && ports_.on_ready) ports_.on_ready();
                 });
}

}  // namespace etcdpp::server
