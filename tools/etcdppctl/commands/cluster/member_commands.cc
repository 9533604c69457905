#include <algorithm>
#include <cctype>
#include <ostream>

#include <etcdpp/base/text.h>
#include <etcdpp/config/url.h>

#include "cluster_commands.h"
#include "session/dry_run.h"
#include "session/promotion.h"
#include "session/session.h"
#include "text/go_text.h"

namespace etcdpp::ctl {
namespace {

namespace pb = etcdserverpb;

Outcome<std::uint64_t> given_id(Session& session) {
  if (session.arguments().size() != 1) return fail(kBadArgs, "member ID is not provided");
  const auto id = parse_uint(session.arguments().front(), 16);
  if (!id) return fail(kBadArgs, "bad member ID arg (" + id.error() + "), expecting ID in Hex");
  return *id;
}

/// The parts of --peer-urls. They are checked here, because a server of etcd may take a wrong one, and then crashes.
Outcome<std::vector<std::string>> given_urls(Session& session) {
  std::string_view rest = session.flags.text("peer-urls");
  if (rest.empty()) return fail(kBadArgs, "member peer urls not provided");
  std::vector<std::string> urls;
  while (true) {
    const auto comma = rest.find(',');
    urls.emplace_back(rest.substr(0, comma));
    if (const auto url = config::parse_url(urls.back()); !url) return fail(kError, url.error().context);
    if (comma == std::string_view::npos) return urls;
    rest.remove_prefix(comma + 1);
  }
}

/// People who know other versions of etcdctl put the URL after the name.
std::string too_many(const std::vector<std::string>& arguments) {
  std::string out = "too many arguments";
  for (const std::string& argument : arguments) {
    if (base::lower_case(argument).starts_with("http")) out += ", did you mean --peer-urls=" + argument;
  }
  return out;
}

Outcome<> run_add(Session& session) {
  if (session.arguments().empty()) return fail(kBadArgs, "member name not provided");
  if (session.arguments().size() > 1) return fail(kBadArgs, too_many(session.arguments()));
  const bool promotes = session.flags.boolean("promote");
  if (promotes && !session.flags.boolean("learner")) return fail(kBadArgs, "--promote needs --learner");
  const auto urls = given_urls(session);
  if (!urls) return std::unexpected(urls.error());
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  pb::MemberAddRequest request;
  request.mutable_peerurls()->Assign(urls->begin(), urls->end());
  request.set_islearner(session.flags.boolean("learner"));
  auto response = (*client)->member_add(request, session.short_call());
  if (!response) return failed(response.error());
  const std::uint64_t id = response->member().id();
  auto printed = session.printer->member_add({.name = session.arguments().front(), .peer_urls = session.flags.text("peer-urls"), .response = std::move(*response)});
  if (!printed || !promotes) return printed;
  session.io.out.flush();
  session.io.err << "Start the learner with these settings. This command waits until it has caught up.\n" << std::flush;
  const auto promoted = promote_when_ready(session, id);
  if (!promoted) return std::unexpected(promoted.error());
  return session.printer->member_promote(id, *promoted);
}

Outcome<> run_list(Session& session) {
  const std::string& consistency = session.flags.text("consistency");
  if (consistency != "l" && consistency != "s")
    return fail(kBadFeature, "unknown consistency flag " + go_quote(consistency));
  auto client = session.client();
  if (!client) return std::unexpected(client.error());
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(consistency == "l");
  auto response = (*client)->member_list(request, session.short_call());
  if (!response) return failed(response.error());
  return session.printer->member_list(*response);
}

/// Sends a request about one member, whose id is the argument, and prints the answer.
template <class Request, class Response>
Outcome<> change(Session& session, Request request, base::Result<Response> (client::Client::*call)(const Request&, client::CallOptions),
                 Outcome<> (Printer::*print)(std::uint64_t, const Response&)) {
  const auto client = session.client();
  if (!client) return std::unexpected(client.error());
  const auto response = ((*client)->*call)(request, session.short_call());
  if (!response) return failed(response.error());
  return (*session.printer.*print)(request.id(), *response);
}

Outcome<> run_promote(Session& session) {
  const auto id = given_id(session);
  if (!id) return std::unexpected(id.error());
  pb::MemberPromoteRequest request;
  request.set_id(*id);
  return change(session, request, &client::Client::member_promote, &Printer::member_promote);
}

Outcome<> run_remove(Session& session) {
  const auto id = given_id(session);
  if (!id) return std::unexpected(id.error());
  if (session.flags.boolean("dry-run")) return show_forecast(session, forecast_removal(session, *id));
  pb::MemberRemoveRequest request;
  request.set_id(*id);
  return change(session, request, &client::Client::member_remove, &Printer::member_remove);
}

Outcome<> run_update(Session& session) {
  const auto id = given_id(session);
  if (!id) return std::unexpected(id.error());
  const auto urls = given_urls(session);
  if (!urls) return std::unexpected(urls.error());
  pb::MemberUpdateRequest request;
  request.set_id(*id);
  request.mutable_peerurls()->Assign(urls->begin(), urls->end());
  return change(session, request, &client::Client::member_update, &Printer::member_update);
}

Command subcommand(const char* name, const char* summary, const char* arguments, const char* examples, std::vector<FlagSpec> flags,
                   Outcome<> (*run)(Session&)) {
  return {.name = name,
          .group = nullptr,
          .summary = summary,
          .arguments = arguments,
          .examples = examples,
          .flags = std::move(flags),
          .run = run,
          .children = {},
          .group_flags = {}};
}

}  // namespace

Command member_commands() {
  const FlagSpec urls{"peer-urls", 0, FlagKind::kText, "", "addresses for the other members, separated by commas"};
  return {.name = "member",
          .group = "Cluster maintenance commands",
          .summary = "Shows and changes the members of the cluster",
          .flags = {},
          .run = {},
          .children = {subcommand("add", "Adds a member, and shows the settings to start it with", "<name>",
                                  "$ etcdppctl member add m4 --peer-urls http://10.0.0.4:2380 --learner",
                                  {urls, {"learner", 0, FlagKind::kBool, "false", "the member gets all data, but has no vote until it is promoted"},
                                   {"promote", 0, FlagKind::kBool, "false", "wait until the learner has started and caught up, and promote it"}}, run_add),
                       subcommand("list", "Lists the members with their ids and addresses", "", "$ etcdppctl member list -w table",
                                  {{"consistency", 0, FlagKind::kText, "l",
                                    "l: linearizable, the newest state of the cluster; s: serializable, the state of the member that answers"}},
                                  run_list),
                       subcommand("promote", "Gives a learner a vote, when it has almost all data", "<member id>",
                                  "$ etcdppctl member promote 8211f1d0f64f3269", {}, run_promote),
                       member_repair_command(),
                       member_replace_command(),
                       subcommand("remove", "Removes a member for good", "<member id>", "$ etcdppctl member remove --dry-run 8211f1d0f64f3269\n$ etcdppctl member remove 8211f1d0f64f3269",
                                  {{"dry-run", 0, FlagKind::kBool, "false", kDryRunHelp}}, run_remove),
                       subcommand("update", "Changes the addresses at which the other members find a member", "<member id>",
                                  "$ etcdppctl member update 8211f1d0f64f3269 --peer-urls http://10.0.0.5:2380", {urls}, run_update)},
          .group_flags = {}};
}

}  // namespace etcdpp::ctl
