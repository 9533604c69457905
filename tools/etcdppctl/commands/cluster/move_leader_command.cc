#include <chrono>

#include <etcdpp/base/text.h>

#include "cluster_commands.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// Looks for the leader among the endpoints, because only the leader can pass on its leadership. All calls together must
/// end within --command-timeout.
Outcome<> run_move_leader(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "move-leader command needs 1 argument");
  const auto target = parse_uint(session.arguments().front(), 16);
  if (!target) return fail(kBadArgs, target.error());
  const auto all = session.client();
  if (!all) return std::unexpected(all.error());

  const auto started = std::chrono::steady_clock::now();
  const auto remaining = [&] {
    client::CallOptions how = session.short_call();
    *how.timeout -= std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - started);
    return how;
  };
  const std::vector<std::string>& endpoints = (*all)->options().endpoints;
  for (const std::string& endpoint : endpoints) {
    const auto member = session.client_of(endpoint);
    if (!member) return failed(member.error());
    const auto status = (*member)->status({}, remaining());
    if (!status) return failed(status.error());
    const std::uint64_t leader = status->leader();
    if (status->header().member_id() != leader) continue;
    pb::MoveLeaderRequest request;
    request.set_targetid(*target);
    const auto response = (*member)->move_leader(request, remaining());
    if (!response) return failed(response.error());
    return session.printer->move_leader(leader, *target, *response);
  }
  return fail(kBadArgs, "no leader endpoint given at [" + base::joined(endpoints, " ") + "]");
}

}  // namespace

Command move_leader_command() {
  return {.name = "move-leader",
          .group = "Cluster maintenance commands",
          .summary = "Makes another member the leader",
          .arguments = "<member id>",
          .details = "Makes another member the leader. One of the endpoints must be that of the present leader.",
          .examples = "$ etcdppctl --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 move-leader 8211f1d0f64f3269",
          .flags = {},
          .run = run_move_leader,
          .children = {},
          .group_flags = {}};
}

}  // namespace etcdpp::ctl
