#include "waiting_page.h"

#include <string>
#include <utility>

#include <etcdpp/api/http/endpoints.h>
#include <etcdpp/base/bytes.h>
#include <etcdpp/metrics/families.h>

namespace etcdpp::server {

namespace {

std::string waiting_metrics(const repair::Promises& promises) {
  const std::string self = base::hex(promises.member_id);
  Families page;
  page.gauge("etcd_server_id", "The ID of this member.", 1, {{"server_id", self}});
  page.gauge("etcd_server_has_leader", "This member knows no leader.", 0);
  page.gauge("etcdpp_serving", "This member has not started yet.", 0);
  page.gauge("etcdpp_repair_waiting", "Its files are damaged.", 1);
  page.gauge("etcdpp_repair_needs_donor", "Only another member can repair it.", 1);
  for (const wal::MemberRecord& member : promises.members)
    page.gauge("etcd_network_known_peers", "The members that it last knew.", 1,
               {{"Local", self}, {"Remote", base::hex(member.id)}});
  return std::move(page).text();
}

}  // namespace

WaitingPage::WaitingPage(const RepairOptions& options, const RepairPlan& plan, const std::vector<Port>& ports,
                         const net::Limits& limits)
    : io_(1, options.clock, "waiting") {
  http_.handle("/metrics", [text = waiting_metrics(plan.promises)](const net::HttpExchangePtr& exchange) {
    exchange->respond(net::HttpResponse::text(200, text));
  });
  for (const Port& port : ports) {
    auto listener = net::Listener::open(port.url, io_, {&grpc_, &http_}, limits, options.logger, port.security);
    if (!listener) {
      options.logger.warn("listener failed", {{"error", listener.error().message()}});
      continue;
    }
    listeners_.emplace_back(*std::move(listener))->start_for({kEarlyMetrics});
  }
  io_.start();
}

WaitingPage::~WaitingPage() {
  for (const auto& listener : listeners_) listener->stop({});
  listeners_.clear();
  io_.stop();
}

}  // namespace etcdpp::server
