#include <algorithm>
#include <ostream>
#include <thread>

#include "cluster_survey.h"
#include "command.h"
#include "go_text.h"
#include "session.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

/// After a removal, the others may need some seconds until they accept a new member.
constexpr auto kPatience = std::chrono::seconds(20);

std::string urls_text(const pb::Member& member) {
  std::string text;
  for (const std::string& url : member.peerurls()) text += (text.empty() ? "" : ",") + url;
  return text;
}

Outcome<const MemberAnswer*> find_member(const ClusterReport& report, const std::string& wanted) {
  const MemberAnswer* found = nullptr;
  for (const MemberAnswer& answer : report.members) {
    if (hex(answer.member.id()) == wanted) return &answer;
    if (answer.member.name() != wanted) continue;
    if (found) return fail(kBadArgs, "several members have the name " + go_quote(wanted) + "; give the id instead (see `etcdppctl member list`)");
    found = &answer;
  }
  if (!found) return fail(kBadArgs, "the cluster has no member " + go_quote(wanted) + "; see `etcdppctl member list`");
  return found;
}

/// The new member has no data yet, so the others must be able to go on without it.
Outcome<> check_others(const ClusterReport& report, const MemberAnswer& lost) {
  const std::string& name = lost.member.name();
  if (lost.status) return fail(kError, name + " answers at " + lost.endpoint + ", so its data are there; stop it first if you want to replace it nevertheless");
  if (lost.hidden) return fail(kError, name + " may be running: at " + lost.endpoint + ", " + lost.error + "; use `member remove` and `member add` if you know that it is lost");
  std::size_t voters = 0, serving = 0;
  for (const MemberAnswer& answer : report.members) {
    if (answer.member.islearner()) continue;
    ++voters;
    serving += answer.status.has_value();
  }
  if (serving < voters / 2 + 1)
    return fail(kError, "only " + std::to_string(serving) + " of " + std::to_string(voters) + " voting members answer, so the cluster cannot change its members; start others first, or begin again with `etcdppctl recover`");
  return {};
}

Outcome<pb::MemberAddResponse> add_again(client::Client& client, const Session& session, const pb::Member& lost) {
  pb::MemberAddRequest request;
  *request.mutable_peerurls() = lost.peerurls();
  request.set_islearner(lost.islearner());
  for (const auto deadline = std::chrono::steady_clock::now() + kPatience;;) {
    auto added = client.member_add(request, session.short_call());
    if (added) return std::move(*added);
    const std::string why = client::description(added.error());
    if (!why.contains("unhealthy cluster") || std::chrono::steady_clock::now() > deadline)
      return fail(kError, "the old member is removed, but the new one could not be added: " + why + "; add it with `etcdppctl member add " + lost.name() + " --peer-urls " + urls_text(lost) + (lost.islearner() ? " --learner`" : "`"));
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

Outcome<> run_replace(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "member replace needs the name or the id of one member");
  const auto report = survey_cluster(session);
  if (!report) return std::unexpected(report.error());
  const auto lost = find_member(*report, session.arguments().front());
  if (!lost) return std::unexpected(lost.error());
  if (auto ok = check_others(*report, **lost); !ok) return ok;
  const pb::Member& member = (*lost)->member;
  if (session.flags.boolean("dry-run")) {
    session.io.out << "This would remove " << member.name() << " with the id " << hex(member.id()) << " from the cluster, and add a new member " << member.name() << " with another id at "
                   << urls_text(member) << ".\nThe new member gets all keys from the others when it starts with an empty data directory.\nThis was a dry run, so nothing has changed.\n";
    return {};
  }
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  pb::MemberRemoveRequest removal;
  removal.set_id(member.id());
  if (const auto removed = (*client)->member_remove(removal, session.short_call()); !removed) return failed(removed.error());
  auto added = add_again(**client, session, member);
  if (!added) return std::unexpected(added.error());
  if (auto printed = session.printer->member_add({.name = member.name(), .peer_urls = urls_text(member), .response = std::move(*added)}); !printed) return printed;
  session.io.err << "Remove the old data directory of " << member.name() << ", and start it with these settings.\n";
  return {};
}

}  // namespace

Command member_replace_command() {
  return {.name = "replace",
          .group = nullptr,
          .summary = "Replaces a member whose data are lost by a new one with the same name and addresses",
          .arguments = "<name or member id>",
          .details = "Removes a member whose data are lost, adds a new one with the same name and addresses, and shows the settings to start it with.",
          .examples = "$ etcdppctl member replace --dry-run m3\n$ etcdppctl member replace m3",
          .flags = {{"dry-run", 0, FlagKind::kBool, "false", "say what would be done, and change nothing"}},
          .run = run_replace,
          .children = {},
          .group_flags = {},
          .only_here = true};
}

}  // namespace etcdpp::ctl
