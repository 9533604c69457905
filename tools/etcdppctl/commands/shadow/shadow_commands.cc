#include "shadow_commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ostream>
#include <thread>
#include <vector>

#include <etcdpp/base/bytes.h>

#include "commands/cluster/named_member.h"
#include "reports/shadow_report.h"
#include "session/cluster_survey.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

/// A shadow is current if it applies within this time what was committed when the report began.
constexpr std::chrono::seconds kMaxShadowLag{5};
constexpr std::chrono::milliseconds kShadowLagPoll{500};

/// A learner that has never started may be anybody's, such as that of `kubeadm join`, so the user must name it.
Outcome<const MemberAnswer*> find_shadow(const Session& session, const ClusterReport& report) {
  if (session.arguments().size() > 1) return fail(kBadArgs, "give at most one name or member id");
  if (session.arguments().size() == 1) {
    if (session.arguments().front().empty()) return fail(kBadArgs, "the name of the shadow is empty");
    return find_member(report, session.arguments().front());
  }
  std::vector<const MemberAnswer*> candidates;
  for (const MemberAnswer& answer : report.members)
    if (answer.is_shadow() || answer.metrics.promoted_shadow) candidates.push_back(&answer);
  // A former shadow may still have its flag.
  if (std::ranges::any_of(candidates, &MemberAnswer::is_shadow))
    std::erase_if(candidates, [](const MemberAnswer* answer) { return !answer->is_shadow(); });
  if (candidates.size() == 1) return candidates.front();
  const std::string list = report.command().word("member").word("list").text();
  if (candidates.empty())
    return fail(kError,
                "no shadow was found; if a learner is a shadow that has never started or is not running, give "
                "its id from `" +
                    list + "`");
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

Outcome<const MemberAnswer*> find_readable_shadow(const Session& session, const ClusterReport& report) {
  auto found = find_shadow(session, report);
  if (!found) return found;
  const MemberAnswer& shadow = **found;
  const std::string name = base::printable(shadow.subject());
  if (shadow.is_unlocated_shadow()) return fail(kError, name + " cannot be found: " + base::printable(shadow.error));
  if (shadow.metrics.id == 0)
    return fail(kError, "the metrics of " + name + " cannot be read; `" + report.command().word("status").text() +
                            "` shows why. If it has another client URL, add that to --endpoints");
  if (!shadow.metrics.shadow && !shadow.metrics.promoted_shadow)
    return fail(kError, name + " does not run with --shadow");
  return found;
}

Outcome<> run_shadow_report(Session& session) {
  const std::string& format = session.flags.text("write-out");
  if (format != "simple" && format != "table" && format != "json")
    return fail(kBadFeature, format + " not supported as output format");
  ClusterSurvey survey(session);
  std::optional<std::uint64_t> awaited_index;
  for (std::chrono::steady_clock::time_point deadline;; std::this_thread::sleep_for(kShadowLagPoll)) {
    const bool is_last = awaited_index && std::chrono::steady_clock::now() >= deadline;
    const auto report = with_members(survey.ask(session.short_call()));
    if (!report) return std::unexpected(report.error());
    const auto found = find_readable_shadow(session, *report);
    if (!found) return std::unexpected(found.error());
    const MemberAnswer& shadow = **found;
    if (!awaited_index) {
      awaited_index = committed_index(*report);
      deadline = std::chrono::steady_clock::now() + kMaxShadowLag;
    }
    const std::string lag = shadow_lag(*report, shadow, *awaited_index);
    if (!lag.empty() && !is_last) continue;
    session.io.out << (format == "json" ? shadow_report_json : shadow_report_text)(*report, shadow, lag);
    if (!lag.empty())
      return fail(kError, "the shadow is not current; `" + report->command().word("status").text() + "` shows why");
    if (shadow.diverged() || shadow.metrics.shadow_dissenting_voters > 0) return fail(kError, "");
    return {};
  }
}

Command shadow_remove_command() {
  return {
      .name = "remove",
      .group = nullptr,
      .summary = "Removes the shadow from the cluster",
      .arguments = "[name or member id]",
      .details =
          "Removes the shadow, whether it is running or not. Without an argument, it removes only a member that is\n"
          "known to be a shadow, so give the id of one that has never started. It never removes a voter.",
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
          "voters'. It starts no comparison. The exit code is 1 if there is a difference, or if the shadow does not\n"
          "respond, is cut off, or is far behind.",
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
