#include "member_list.h"

#include <string>
#include <utility>
#include <vector>

#include <etcdserverpb/rpc.pb.h>

#include "registration.h"

namespace etcdpp::proxy {
namespace {

namespace pb = etcdserverpb;

constexpr base::Duration kListTimeout = std::chrono::seconds(5);
constexpr std::int64_t kMaxProxies = 10'000;

void reply_with_proxies(net::GrpcCall& call, const pb::RangeResponse& records, const Options& options) {
  pb::MemberListResponse response;
  *response.mutable_header() = records.header();
  const auto add = [&response](const ProxyRecord& record) {
    pb::Member& member = *response.add_members();
    member.set_name(record.name);
    member.add_clienturls(record.url);
  };
  for (const mvccpb::KeyValue& kv : records.kvs()) {
    if (const auto record = ProxyRecord::decode(kv.value())) add(*record);
  }
  if (response.members().empty()) add({options.host_name, options.advertise_url});
  call.reply(response.SerializeAsString());
}

}  // namespace

void list_proxies(net::CallRef call, Upstream& upstream) {
  if (upstream.options.resolver_prefix.empty()) return reply_with_proxies(*call, {}, upstream.options);
  pb::RangeRequest range;
  range.set_key(records_prefix(upstream));
  range.set_range_end(prefix_end(range.key()));
  range.set_serializable(true);
  range.set_limit(kMaxProxies);
  net::GrpcRequest request = upstream.own_request(kRangePath, std::chrono::seconds(1));
  request.metadata = authority_of(*call);
  upstream.ask<pb::RangeResponse>(std::move(request), range, [asker = std::move(call), &upstream](const auto& records) {
    reply_with_proxies(*asker, records.value_or(pb::RangeResponse()), upstream.options);
  });
}

void EndpointSync::on_timer() {
  const auto use = [this](const auto& response) {
    wait();
    if (!response) return upstream_.logger.warn("failed to sync endpoints", {{"error", response.error().message}});
    std::vector<std::string> urls;
    for (const pb::Member& member : response->members()) {
      if (!member.islearner()) urls.insert(urls.end(), member.clienturls().begin(), member.clienturls().end());
    }
    upstream_.logger.debug("synced endpoints", {{"endpoints", urls}});
    if (!urls.empty()) upstream_.client.set_urls(urls);
  };
  pb::MemberListRequest request;
  request.set_linearizable(true);
  upstream_.ask<pb::MemberListResponse>(upstream_.own_request(kMemberListPath, kListTimeout), request, use);
}

}  // namespace etcdpp::proxy
