#include <algorithm>
#include <ostream>

#include <etcdpp/net/grpc_client.h>

#include "cluster_commands.h"
#include "named_member.h"
#include "probes/unary_call.h"
#include "session/cluster_survey.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// All members hash their whole database first.
constexpr std::chrono::milliseconds kTimeForHashes = std::chrono::minutes(3);

/// A member that has diverged refuses logins, so the token comes from another one.
Outcome<std::string> token_from_others(Session& session, const ClusterReport& report, std::uint64_t left_out) {
  const auto client = serving_client(session, report, left_out);
  if (!client) return std::unexpected(client.error());
  auto token = (*client)->log_in(session.short_call());
  if (!token) return failed(token.error());
  return std::move(*token);
}

Outcome<> run_repair(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "member repair needs the name or the id of one member");
  const auto report = survey_members(session);
  if (!report) return std::unexpected(report.error());
  const auto found = find_member(*report, session.arguments().front());
  if (!found) return std::unexpected(found.error());
  const MemberAnswer& wrong = **found;
  const std::uint64_t id = wrong.member.id();
  const auto refused = [&](const std::string& why) { return fail(kError, wrong.title() + " is not repaired: " + why); };
  const std::string replace = "`" + report->command(id).word("member").word("replace").word(hex(id)).text() + "`";
  if (wrong.endpoint.empty()) return refused("it advertises no client URL");
  if (report->serving_endpoints(id).empty()) return refused("no other member that has a leader serves");
  const auto token = token_from_others(session, *report, id);
  if (!token) return std::unexpected(token.error());

  const auto limit = std::max(kTimeForHashes, session.short_call().timeout.value_or(kTimeForHashes));
  net::GrpcRequest request{.path = "/etcdpp.Repair/Refill"};
  request.metadata.emplace_back("member-id", hex(id));
  const auto answer = call_unary(wrong.endpoint, session.tls(), *token, std::move(request), {}, limit);
  if (!answer) return failed(answer.error());
  const net::Status& status = answer->status;
  if (status.code == net::StatusCode::kUnimplemented)
    return refused("it is etcd, or an older etcdpp, and cannot refill itself; if its keys differ, run " + replace);
  if (status.message == net::GrpcClient::kNotSent)
    return refused("it does not answer at " + wrong.endpoint + "; start it, or if its machine is lost, run " + replace);
  if (!status.ok()) return refused(status.message + (wrong.diverged() ? "; " + replace + " does without this" : ""));
  session.io.out << "The keys of " << wrong.title() << " differ from those of a majority. It sets its files aside, "
                 << "and the leader refills it. To follow that, run:\n"
                 << report->command(id).word("status").text() << "\n";
  return {};
}

}  // namespace

Command member_repair_command() {
  return {
      .name = "repair",
      .group = nullptr,
      .summary = "Has the leader refill a member whose keys differ from those of a majority",
      .arguments = "<name or member id>",
      .details =
          "Replaces the data of a member whose keys differ from those of the majority with a copy from the leader.\n"
          "The member compares its keys and revisions with those of the others, and refuses unless a majority agrees "
          "against it.\n"
          "It keeps its id, and its old files stay in member/damaged-TIME. With authentication on, this needs root.",
      .examples = "$ etcdppctl member repair m3",
      .flags = {},
      .run = run_repair,
      .children = {},
      .group_flags = {},
      .only_here = true};
}

}  // namespace etcdpp::ctl
