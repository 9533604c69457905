#include "cluster_commands.h"
#include "session/cluster_survey.h"
#include "session/session.h"

namespace etcdpp::ctl {
namespace {

Outcome<> run_cluster_status(Session& session) {
  const auto report = ClusterSurvey(session).examine(session.short_call());
  if (!report) return std::unexpected(report.error());
  if (auto printed = session.printer->cluster(*report); !printed) return printed;
  if (!report->findings.empty()) return fail(kError, "");
  return {};
}

}  // namespace

Command status_command() {
  return {.name = "status",
          .group = "Cluster maintenance commands",
          .summary = "Shows all members, what is wrong with the cluster, and the commands that fix it",
          .details = "Asks the endpoints for the list of all members, and then each member. The cluster is well if all answer, agree on the\n"
                     "leader, the members and the time, reach each other, serve a linearizable read, and have enough space and valid certificates.\n"
                     "Each member must be one process with the right peer URLs and no one-time flag, and pending writes must advance.\n"
                     "It also reports a database that will soon be full, overload, and leaks of watchers or leases, and names the client.\n"
                     "The hashes of databases up to 100 MB are compared, too. If space is short, it reads all keys to tell what takes it.\n"
                     "Nothing is written. Causes come first, and a command that destroys something is offered only if it is shown to be needed.\n\n"
                     "The exit code is 1 if there is something to do.",
          .examples = "$ etcdppctl status\n$ etcdppctl status -w json | jq '.problems[] | {id, subjects, what}'",
          .flags = {},
          .run = run_cluster_status,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
