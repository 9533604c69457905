#include "repair_at_start.h"

#include <string>
#include <thread>
#include <utility>

#include <etcdpp/api/http/endpoints.h>
#include <etcdpp/base/storage_fault.h>
#include <etcdpp/datadir/self_repair.h>
#include <etcdpp/peering/donor_search.h>
#include <etcdpp/state/replacement.h>

#include "restarts.h"

namespace etcdpp::server {
namespace {

/// A start that cannot read a file tries again after this time, before it gives the file up.
constexpr base::Duration kReadOutage = std::chrono::seconds(5);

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

/// Without the early metrics, `etcdppctl status` could not tell a member that waits for a donor from one that hangs.
/// All other requests wait, as during any start. The member's own I/O threads cannot run yet.
base::Result<std::vector<MemberRecord>> await_donor(const RepairOptions& options, const RepairPlan& plan,
                                                    const MemberTls& tls, ClientPorts& ports) {
  const net::GrpcServer grpc;
  net::HttpServer http;
  http.handle("/metrics", [text = waiting_metrics(plan.promises)](const net::HttpExchangePtr& exchange) {
    exchange->respond(net::HttpResponse::text(200, text));
  });
  std::optional<net::IoThreads> io;
  Listeners listeners;
  auto members = wait_for_donor(options, plan, tls.peers, [&] {
    ports.unbind();
    io.emplace(1U, options.clock, "waiting");
    auto bound =
        bind_ports(options.config.listen_client_urls, *io, {&grpc, &http}, ports.limits, options.logger, {tls.clients});
    if (!bound) return options.logger.warn("listener failed", {{"error", bound.error().message()}});
    listeners = *std::move(bound);
    for (const auto& listener : listeners) listener->start_for({kEarlyMetrics});
    io->start();
  });
  listeners.clear();
  if (io) ETCDPP_TRY(ports.bind(tls.clients));
  return members;
}

}  // namespace

base::Result<std::unique_ptr<Member>> open_or_repair(const Server::Options& options, const Member::Options& member,
                                                     const MemberTls& tls, ClientPorts& ports) {
  const RepairOptions repairing{member.config, options.env, options.clock, options.logger};
  bool retired = false;
  const auto follow = [&](RepairPlan plan) -> base::Result<> {
    remember_loss(repairing, plan);
    switch (plan.decision.action) {
      case repair::Action::kNone:
      case repair::Action::kRefuse:
        return plan.refusal;
      case repair::Action::kNewId:
        if (member.joining) return plan.refusal;
        ETCDPP_TRY(retire_id(options.env, member.config, plan.promises.cluster_id, plan.promises.member_id));
        retired = true;
        break;
      case repair::Action::kReplay:
      case repair::Action::kRewriteLog:
        break;
      case repair::Action::kRefill:
        if (options.on_waiting) options.on_waiting("a sound member that refills this one");
        ETCDPP_ASSIGN(plan.promises.members, await_donor(repairing, plan, tls, ports));
    }
    if (options.on_repair) options.on_repair();
    return carry_out(repairing, plan);
  };
  // Opening verifies the whole database from the disk, so damage there counts only if it is found again.
  if (const auto finding = decode_finding(options.finding);
      finding && finding->kind != repair::Finding::Kind::kDatabase) {
    RepairPlan plan = plan_repair(repairing, *finding);
    if (plan.decision.action == repair::Action::kRefuse && finding->kind == repair::Finding::Kind::kRequested)
      options.logger.error("this member cannot be refilled, and runs on", {{"error", plan.refusal.details()}});
    else if (plan.decision.action != repair::Action::kNone)
      ETCDPP_TRY(follow(std::move(plan)));
  }
  // A repair from the member's own files may reveal more damage.
  bool waited = false;
  for (std::size_t repairs = 0; !retired;) {
    auto opened = Member::open(member);
    if (opened) return opened;
    RepairPlan plan = plan_repair(repairing, opened.error());
    // Without an action, the files can be read. The error may then be that of an fsync, which is never repeated.
    const bool may_be_outage = base::storage_fault(opened.error()) == base::StorageFault::kUnreadable &&
                               plan.decision.action != repair::Action::kNone;
    if (may_be_outage && !std::exchange(waited, true)) {
      options.logger.warn("a file cannot be read; trying again before it counts as damaged",
                          {{"error", opened.error().message()}});
      std::this_thread::sleep_for(kReadOutage);
      continue;
    }
    if (repairs++ == repair::kMethods.size()) return opened.error();
    ETCDPP_TRY(follow(std::move(plan)));
  }
  return std::unique_ptr<Member>();
}

}  // namespace etcdpp::server
