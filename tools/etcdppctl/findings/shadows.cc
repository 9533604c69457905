#include <algorithm>

#include "rules.h"
#include "text/go_text.h"

namespace etcdpp::ctl {

void diagnose_shadows(const ClusterReport& report, Findings& found) {
  for (const MemberAnswer& answer : report.members) {
    if (!answer.metrics.shadow || !report.has_wrong_keys(answer)) continue;
    const std::string id = hex(answer.member.id());
    // If the shadow had to be given, the report needs its endpoint too.
    const bool is_given = std::ranges::find(report.given, answer.url, &EndpointAnswer::url) != report.given.end();
    base::ShellCommand with_shadow = is_given ? report.command_at({}) : report.command();
    found.push_back(with_commands(
        {"shadow-differs",
         {answer.subject()},
         "The keys of the shadow " + answer.title() +
             " differ from the voters'. The cluster is not affected. Keep the shadow's data directory "
             "for a bug report, remove the shadow, and add a new one with `shadow add`."},
        {with_shadow.word("shadow").word("report").word(id), report.command().word("shadow").word("remove").word(id)},
        report.obstacle_to_changes()));
  }
}

}  // namespace etcdpp::ctl
