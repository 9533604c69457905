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
  if (!is_due() || std::exchange(publishing_, true)) return;
  ETCDPP_FAILPOINT("beforePublishing");
  membershippb::ClusterMemberAttrSetRequest request;
  request.set_member_id(ports_.member.member_id);
  request.mutable_member_attributes()->set_name(ports_.config.name);
  const auto urls =
      ports_.member.shadow ? std::vector<std::string>() : config::url_texts(ports_.config.advertise_client_urls);
  for (const std::string& url : urls) request.mutable_member_attributes()->add_client_urls(url);
  ports_.propose(RequestField::kClusterMemberAttrSet, request.SerializeAsString(),
                 [this, urls](base::Result<ResponseMessage> applied) {
                   publishing_ = false;
                   if (!is_due()) return;
                   if (!applied) {
                     ports_.logger.warn("failed to publish local member to cluster through raft",
                                        {{"error", applied.error().message()}});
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
                   if (!urls.empty()) urls_missing_ = false;
                   // The promotion may have come while the proposal without URLs was pending.
                   publish_attributes();
                 });
}

}  // namespace etcdpp::server
