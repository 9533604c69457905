#include <algorithm>
#include <ostream>

#include "cluster_commands.h"
#include "named_member.h"
#include "session/cluster_survey.h"
#include "session/printed_command.h"
#include "session/session.h"
#include "session/when_healthy.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

std::string urls_text(const pb::Member& member) {
  std::string text;
  for (const std::string& url : member.peerurls()) text += (text.empty() ? "" : ",") + url;
  return text;
}

Outcome<pb::MemberAddResponse> add_again(client::Client& client, const Session& session, const ClusterReport& report, const pb::Member& lost) {
  pb::MemberAddRequest request;
  *request.mutable_peerurls() = lost.peerurls();
  request.set_islearner(lost.islearner());
  auto added = add_when_healthy([&] { return client.member_add(request, session.short_call()); });
  if (added) return std::move(*added);
  base::ShellCommand command = report.command(lost.id()).word("member").word("add").flag("--peer-urls", urls_text(lost));
  if (lost.islearner()) command.word("--learner");
  if (lost.name().starts_with('-')) command.word("--");
  return fail(kError, "the old member is removed, but the new one could not be added: " + client::description(added.error()) + "; add it with `" + command.word(lost.name()).text() + "`");
}

Outcome<> run_replace(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "member replace needs the name or the id of one member");
  const auto report = survey_members(session);
  if (!report) return std::unexpected(report.error());
  const auto lost = find_member(*report, session.arguments().front());
  if (!lost) return std::unexpected(lost.error());
  if (const auto obstacle = report->obstacle_to_replacement(**lost))
    return fail(kError, *obstacle + ((*lost)->status || (*lost)->hidden() ? "" : "; see `" + printed_command(session).word("status").text() + "`"));
  const pb::Member& member = (*lost)->member;
  if (session.flags.boolean("dry-run")) {
    session.io.out << "This would remove " << member.name() << " with the id " << hex(member.id()) << " from the cluster, and add a new member " << member.name() << " with another id at "
                   << urls_text(member) << ".\nThe new member gets all keys from the others when it starts with an empty data directory.\nThis was a dry run, so nothing has changed.\n";
    return {};
  }
  const auto client = serving_client(session, *report, member.id());
  if (!client) return std::unexpected(client.error());
  pb::MemberRemoveRequest removal;
  removal.set_id(member.id());
  if (const auto removed = when_healthy([&] { return (*client)->member_remove(removal, session.short_call()); }); !removed) return failed(removed.error());
  auto added = add_again(**client, session, *report, member);
  if (!added) return std::unexpected(added.error());
  if (auto printed = session.printer->member_add({.name = member.name(), .peer_urls = urls_text(member), .response = std::move(*added)}); !printed) return printed;
  session.io.err << "Move the old data directory of " << member.name() << " aside, and start it with these settings.\n";
  return {};
}

}  // namespace

Command member_replace_command() {
  return {.name = "replace",
          .group = nullptr,
          .summary = "Replaces a member whose data are lost or wrong by a new one with the same name and addresses",
          .arguments = "<name or member id>",
          .details = "Removes a member whose data are lost, adds a new one with the same name and addresses, and shows the settings to start it with.\n"
                     "A member that still answers, or that another member hears, is replaced only if its keys differ from those of a majority.",
          .examples = "$ etcdppctl member replace --dry-run m3\n$ etcdppctl member replace m3",
          .flags = {{"dry-run", 0, FlagKind::kBool, "false", "say what would be done, and change nothing"}},
          .run = run_replace,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
