#include "shadow_commands.h"

#include <ostream>
#include <vector>

#include <etcdpp/base/bytes.h>

#include "commands/cluster/named_member.h"
#include "reports/shadow_report.h"
#include "session/cluster_survey.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

bool has_shadow_flag(const MemberAnswer& answer) {
  return answer.metrics.shadow || answer.metrics.promoted_shadow;
}

/// The cluster does not record which learner is a shadow. One that does not respond is recognized by the default name,
/// or by having no name because it has never started.
Outcome<const MemberAnswer*> find_shadow(const Session& session, const ClusterReport& report) {
  if (session.arguments().size() > 1) return fail(kBadArgs, "give at most one name or member id");
  if (session.arguments().size() == 1) return find_member(report, session.arguments().front());
  std::vector<const MemberAnswer*> candidates;
  for (const MemberAnswer& answer : report.members) {
    const std::string& name = answer.member.name();
    if (has_shadow_flag(answer) || (answer.member.islearner() && (name.empty() || name == kDefaultShadowName)))
      candidates.push_back(&answer);
  }
  if (candidates.size() == 1) return candidates.front();
  const std::string list = report.command().word("member").word("list").text();
  if (candidates.empty())
    return fail(kError, "no shadow was found; if it is not running, give its name or id from `" + list + "`");
  return fail(kBadArgs, "several members may be the shadow; give its name or id from `" + list + "`");
}

Outcome<> run_shadow_remove(Session& session) {
  const auto report = ask_members(session);
  if (!report) return std::unexpected(report.error());
  const auto found = find_shadow(session, *report);
  if (!found) return std::unexpected(found.error());
  const MemberAnswer& shadow = **found;
  const std::uint64_t id = shadow.member.id();
  const std::string name = base::printable(shadow.subject());
  if (!shadow.member.islearner() || (shadow.metrics.id != 0 && !shadow.metrics.shadow))
    return fail(kError, name + (shadow.member.islearner() ? " is an ordinary learner" : " is a voter") +
                            ", not a shadow; to remove it anyway, run `" +
                            report->command(id).word("member").word("remove").word(hex(id)).text() + "`");
  if (const auto obstacle = report->obstacle_to_changes()) return fail(kError, *obstacle);
  const auto client = serving_client(session, *report);
  if (!client) return std::unexpected(client.error());
  etcdserverpb::MemberRemoveRequest request;
  request.set_id(id);
  if (const auto removed = (*client)->member_remove(request, session.short_call()); !removed)
    return failed(removed.error());
  session.io.out
      << "Removed the shadow " << hex(id) << " from cluster " << hex(report->cluster_id) << ".\n"
      << "Its process stops by itself. Disable its service, and delete its data directory. Its archive stays usable.\n";
  return {};
}

Outcome<> run_shadow_report(Session& session) {
  const std::string& format = session.flags.text("write-out");
  if (format != "simple" && format != "table" && format != "json")
    return fail(kBadFeature, format + " not supported as output format");
  const auto report = ask_members(session);
  if (!report) return std::unexpected(report.error());
  const auto found = find_shadow(session, *report);
  if (!found) return std::unexpected(found.error());
  const MemberAnswer& shadow = **found;
  if (shadow.metrics.id == 0)
    return fail(kError, "the metrics of " + base::printable(shadow.subject()) + " cannot be read; `" +
                            report->command().word("status").text() + "` shows why");
  if (!has_shadow_flag(shadow)) return fail(kError, base::printable(shadow.subject()) + " does not run with --shadow");
  session.io.out << (format == "json" ? shadow_report_json(*report, shadow) : shadow_report_text(*report, shadow));
  if (shadow.diverged() || shadow.metrics.shadow_dissenting_voters > 0) return fail(kError, "");
  return {};
}

Command shadow_remove_command() {
  return {
      .name = "remove",
      .group = nullptr,
      .summary = "Removes the shadow from the cluster",
      .arguments = "[name or member id]",
      .details =
          "Removes the shadow, whether it is running or not. Without an argument, that is the member that runs with\n"
          "--shadow, or a learner that is named \"shadow\" or has never started. It never removes a voter.",
      .examples = "$ etcdppctl shadow remove",
      .flags = {},
      .run = run_shadow_remove,
      .children = {},
      .group_flags = {}};
}

Command shadow_report_command() {
  return {
      .name = "report",
      .group = nullptr,
      .summary = "Shows whether the shadow has the same keys as the voters",
      .arguments = "[name or member id]",
      .details =
          "Shows the revisions that the shadow has compared, any difference, and its memory and database beside the\n"
          "voters'. It starts no comparison. The exit code is 1 if there is a difference, or the shadow does not "
          "respond.",
      .examples = "$ etcdppctl shadow report\n$ etcdppctl shadow report -w json",
      .flags = {},
      .run = run_shadow_report,
      .children = {},
      .group_flags = {}};
}

}  // namespace

Command shadow_commands() {
  return {.name = "shadow",
          .group = "Cluster maintenance commands",
          .summary = "Runs etcdpp beside an etcd cluster, to compare it and to make backups",
          .flags = {},
          .run = {},
          .children = {shadow_add_command(), shadow_remove_command(), shadow_report_command()},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
