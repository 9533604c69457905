#include "named_member.h"

#include "text/go_text.h"

namespace etcdpp::ctl {

Outcome<const MemberAnswer*> find_member(const ClusterReport& report, const std::string& wanted) {
  const std::string see_list = "see `" + report.command().word("member").word("list").text() + "`";
  const MemberAnswer* found = nullptr;
  std::size_t namesakes = 0;
  for (const MemberAnswer& answer : report.members) {
    if (hex(answer.member.id()) == wanted) return &answer;
    if (answer.member.name() != wanted) continue;
    found = &answer;
    ++namesakes;
  }
  if (namesakes > 1)
    return fail(kBadArgs,
                "several members have the name " + go_quote(wanted) + "; give the id instead (" + see_list + ")");
  if (!found) return fail(kBadArgs, "the cluster has no member " + go_quote(wanted) + "; " + see_list);
  return found;
}

}  // namespace etcdpp::ctl
